// A small line chart of the last hour.

import { h } from './dom.js'
import { duration, time } from './format.js'

const [width, height] = [600, 100]

/** The smallest of 1, 2, 5, 10, 20, … that is not below a number. */
function roundUp(number) {
  const power = 10 ** Math.floor(Math.log10(number))
  return power * [1, 2, 5, 10].find(factor => factor * power >= number)
}

/**
 * `samples` have a `time`. Each of `lines` has the `key` of its number in a sample, and perhaps a
 * `label`. A line has a gap where a number is null, or where samples are missing.
 * The axis reaches at least to `least`. The figures are those of the sample at `pointer`, which is a
 * share of the width, or else the newest ones. `point` hears where the pointer is.
 */
export function chart({ title, samples, lines, format, least = 1, pointer, point }) {
  const last = samples.at(-1)
  const span = Math.max(30_000, last.time - samples[0].time)
  const top = roundUp(Math.max(least, ...lines.flatMap(({ key }) => samples.map(sample => sample[key] ?? 0))))
  const paths = lines.map(({ key }, index) => {
    const runs = []
    samples.forEach((sample, number) => {
      if (sample[key] == null) return
      const before = samples[number - 1]
      if (before?.[key] == null || sample.time - before.time > 10_000) runs.push([])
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
  const wanted = last.time - (1 - (pointer ?? 1)) * span
  const shown = samples.reduce((best, each) => Math.abs(each.time - wanted) < Math.abs(best.time - wanted) ? each : best)
  const x = width - (last.time - shown.time) / span * width
  const onpointermove = ({ clientX, currentTarget }) => {
    const box = currentTarget.getBoundingClientRect()
    point((clientX - box.left) / box.width)
  }
  const now = lines.map(({ key, label }, index) =>
    h('span.now', label && h(`small.legend.series${index}`, label), shown[key] == null ? '–' : format(shown[key])))
  return h('figure.card.chart',
    h('figcaption', h('span.title', title, pointer != null && ` at ${time(shown.time).slice(11)}`), now),
    h('div.axis', h('span', format(top))),
    h('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true', onpointermove, onpointerleave: () => point(null) },
      grid, paths, pointer != null && h('line.pointer', { x1: x, x2: x, y1: 0, y2: height })),
    h('div.axis', h('span', `${duration(Math.round(span / 1000) * 1000)} ago`), h('span', 'now')))
}
