// A line chart of the timeline's samples.

import { h } from './dom.js'
import { axisLabels, clockTime, plot } from './time-axis.js'

/** @typedef {import('./timeline.js').Sample} Sample */
/** @typedef {{ samples: Sample[], sampleMs: number, present: Sample }} Load */
/** @typedef {import('./time-axis.js').TimeAxis} TimeAxis */

/**
 * @typedef {object} Series
 * @property {(sample: Sample) => number | null | undefined} value The line has a gap where there is none.
 * @property {string} [label]
 * @property {boolean} [isFailure] Such a series is only shown where it is not 0.
 */

/** @typedef {{ title: string, series: Series[], format: (value: number) => string, leastTop?: number }} Chart */

/** The units of the paths. The drawing is stretched to the size of its element. */
const width = 1000
const height = 100

/**
 * The smallest of 1, 2, 5, 10, 20, … that is not below a number.
 * @param {number} number
 */
function roundUp(number) {
  const power = 10 ** Math.floor(Math.log10(number))
  return power * ([1, 2, 5].find(factor => factor * power >= number) ?? 10)
}

/** @param {Series} series @param {number} index */
const classOf = (series, index) => series.isFailure ? 'failures' : `series${index}`

/**
 * The unbroken parts of a line. A sample is a mean, so its value lasts for its whole interval.
 * @param {Series} series
 * @param {Sample[]} samples
 * @param {number} sampleMs
 * @returns {{ time: number, value: number }[][]}
 */
function runsOf(series, samples, sampleMs) {
  /** @type {{ time: number, value: number }[][]} */
  const runs = []
  let lastTime = -Infinity
  for (const sample of samples) {
    const value = series.value(sample)
    if (value == null || (series.isFailure && value === 0)) continue
    if (sample.time - lastTime > sampleMs) runs.push([])
    runs[runs.length - 1].push({ time: sample.time, value }, { time: sample.time + sampleMs, value })
    lastTime = sample.time
  }
  return runs
}

/** @param {Chart} chart @param {Load} load @param {TimeAxis} axis */
export function chartPlot({ series, format, leastTop = 1 }, { samples, sampleMs }, axis) {
  const visible = samples.filter(sample => sample.time + sampleMs > axis.from)
  const top = roundUp(Math.max(leastTop, ...series.flatMap(({ value }) => visible.map(sample => value(sample) ?? 0))))
  const paths = series.map((each, index) => {
    const runs = runsOf(each, visible, sampleMs).map(run =>
      run.map(({ time, value }) => [(axis.share(time) * width).toFixed(1), (height - value / top * height).toFixed(1)]))
    return [
      h(`path.area.${classOf(each, index)}`, { d: runs.map(run => `M${run.join('L')}V${height}H${run[0][0]}Z`).join('') }),
      h(`path.line.${classOf(each, index)}`, { d: runs.map(run => `M${run.join('L')}`).join('') }),
    ]
  })
  return plot(axis, null,
    h('svg', { y: '18%', height: '82%', viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none' },
      h('path.grid', { d: `M0 0H${width}M0 ${height}H${width}` }), paths),
    h('text.top', { y: '18%', dy: '-.3em' }, format(top)))
}

/**
 * The title, and the figures of the sample under the pointer, or else the present ones.
 * @param {Chart} chart
 * @param {Load} load
 * @param {TimeAxis} axis
 */
export function chartCaption({ title, series, format }, { samples, sampleMs, present }, axis) {
  const pointed = axis.pointedTime
  const shown = pointed === null ? present : samples.find(({ time }) => time <= pointed && pointed < time + sampleMs)
  const figures = series.map((each, index) => {
    if (each.isFailure && ![...samples, present].some(sample => sample.time + sampleMs > axis.from && each.value(sample))) return null
    const value = shown && each.value(shown)
    return h('span.now', each.label && h(`small.legend.${classOf(each, index)}`, each.label), value == null ? '–' : format(value))
  })
  return h('figcaption', h('span.title', title, pointed !== null && h('span', ` at ${clockTime(pointed, axis.to)}`)), figures)
}

/** @param {Chart} definition @param {Load} load @param {TimeAxis} axis */
export const chart = (definition, load, axis) =>
  h('figure.card.chart', chartCaption(definition, load, axis), chartPlot(definition, load, axis), axisLabels(axis))
