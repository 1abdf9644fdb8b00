// A small line chart of the last minutes.

import { h } from './dom.js'
import { duration } from './format.js'

const [width, height] = [600, 100]

/** The smallest of 1, 2, 5, 10, 20, … that is not below a number. */
function roundUp(number) {
  const power = 10 ** Math.floor(Math.log10(number))
  return power * [1, 2, 5, 10].find(factor => factor * power >= number)
}

/**
 * `samples` have a `time`. Each of `lines` has the `key` of its number in a sample, and perhaps a
 * `label`. A line has a gap where a number is null, or where samples are missing.
 * The axis reaches at least to `least`.
 */
export function chart({ title, samples, lines, format, least = 1 }) {
  const last = samples.at(-1)
  const span = Math.max(30_000, last.time - samples[0].time)
  const top = roundUp(Math.max(least, ...lines.flatMap(({ key }) => samples.map(sample => sample[key] ?? 0))))
  const paths = lines.map(({ key }, index) => {
    const runs = []
    samples.forEach((sample, number) => {
      if (sample[key] == null) return
      const before = samples[number - 1]
      if (before?.[key] == null || sample.time - before.time > 5000) runs.push([])
      const point = [width - (last.time - sample.time) / span * width, height - sample[key] / top * height]
      runs.at(-1).push(point.map(each => each.toFixed(1)))
    })
    const line = run => `M${run.join('L')}h0`
    const area = run => `${line(run)}V${height}H${run[0][0]}Z`
    return [
      h(`path.area.series${index}`, { d: runs.map(area).join('') }),
      h(`path.line.series${index}`, { d: runs.map(line).join('') }),
    ]
  })
  const grid = [0, height / 2, height].map(y => h('line', { x1: 0, x2: width, y1: y, y2: y }))
  const now = lines.map(({ key, label }, index) =>
    h('span.now', label && h(`small.legend.series${index}`, label), last[key] == null ? '–' : format(last[key])))
  return h('figure.card.chart',
    h('figcaption', h('span.title', title), now),
    h('div.axis', h('span', format(top))),
    h('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' }, grid, paths),
    h('div.axis', h('span', `${duration(Math.round(span / 1000) * 1000)} ago`), h('span', 'now')))
}
