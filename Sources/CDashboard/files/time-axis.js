// The time axis that the lanes and all charts share: clock times, shaded outages and the pointer.

import { h } from './dom.js'
import { time } from './format.js'

/** A young ensemble fills the axis with what it has, but a few seconds are not stretched further. */
const shortestAxisMs = 30_000
const tickStepsMs = [5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400, 172_800].map(seconds => seconds * 1000)
const dayMs = 86_400_000
const tickDistanceRem = 5.5
/** A short event stays visible on a long axis. */
const leastWidthRem = 0.2

const weekdayFormat = new Intl.DateTimeFormat('en-US', { weekday: 'short' })

/**
 * The time of day, with the weekday if that is not the day of `now`.
 * @param {number} ms
 */
export const clockTime = (ms, now = ms) => (time(ms).slice(0, 10) === time(now).slice(0, 10) ? '' : `${weekdayFormat.format(ms)} `) + time(ms).slice(11)

/**
 * Unlike "5.8 min", this keeps the seconds.
 * @param {number} ms
 */
export function timeSpan(ms) {
  if (ms < 9950) return `${+(ms / 1000).toFixed(1)} s`
  const seconds = Math.round(ms / 1000)
  if (seconds < 120) return `${seconds} s`
  const minutes = Math.round(seconds / 60)
  if (minutes >= 120) return `${Math.floor(minutes / 60)} h${minutes % 60 ? ` ${minutes % 60} min` : ''}`
  return `${Math.floor(seconds / 60)} min${seconds % 60 ? ` ${seconds % 60} s` : ''}`
}

/** @param {number} share */
export const percent = share => `${(share * 100).toFixed(2)}%`

export class TimeAxis {
  /**
   * @param {object} options
   * @param {import('./timeline.js').Timeline} options.timeline
   * @param {number} options.periodMs The longest time to show.
   * @param {number} options.widthRem 0 until the page has been laid out.
   * @param {number | null} options.pointer Its place, from 0 to 1.
   * @param {(share: number | null) => void} options.point Hears where the pointer is.
   */
  constructor({ timeline, periodMs, widthRem, pointer, point }) {
    this.to = timeline.now
    this.lengthMs = Math.min(periodMs, Math.max(shortestAxisMs, timeline.now - timeline.knownSince))
    this.from = this.to - this.lengthMs
    this.widthRem = widthRem || 20
    this.outages = timeline.outages.filter(outage => (outage.to ?? this.to) > this.from)
    this.pointer = pointer
    this.point = point
  }

  /** The time under the pointer, or null. */
  get pointedTime() {
    return this.pointer === null ? null : this.from + this.pointer * this.lengthMs
  }

  /**
   * The place of a time, from 0 to 1.
   * @param {number} ms
   */
  share(ms) {
    return Math.min(1, Math.max(0, (ms - this.from) / this.lengthMs))
  }

  /**
   * The place and the width of a period, from 0 to 1. Without an end, the period lasts.
   * @param {{ from: number, to: number | null }} period
   */
  extent({ from, to }) {
    const width = Math.max(this.share(to ?? this.to) - this.share(from), leastWidthRem / this.widthRem)
    return { left: Math.min(this.share(from), 1 - width), width }
  }

  /**
   * The share of the axis that a label needs, with a margin.
   * @param {string} label
   */
  room(label) {
    return (label.length * 0.48 + 0.8) / this.widthRem
  }

  /** Round times on the viewer's clock. */
  ticks() {
    const stepMs = tickStepsMs.find(step => step / this.lengthMs * this.widthRem >= tickDistanceRem) ?? 2 * dayMs
    const offsetMs = new Date(this.to).getTimezoneOffset() * 60_000
    const ticks = []
    for (let ms = Math.ceil((this.from - offsetMs) / stepMs) * stepMs + offsetMs; ms <= this.to; ms += stepMs) {
      const isMidnight = (ms - offsetMs) % dayMs === 0 && stepMs >= 3_600_000
      // At noon, a change to or from summer time cannot make it another day.
      const label = isMidnight ? `${weekdayFormat.format(ms + dayMs / 2)} ${new Date(ms + dayMs / 2).getDate()}` : clockTime(ms).slice(0, stepMs < 60_000 ? 8 : 5)
      ticks.push({ share: this.share(ms), label })
    }
    return ticks
  }
}

/** @param {string} selector @param {number} share */
const verticalLine = (selector, share) => h(selector, { x1: percent(share), x2: percent(share), y1: 0, y2: '100%' })

/**
 * A drawing over the axis, with the ticks behind it and the outages on top.
 * @param {TimeAxis} axis
 * @param {string | null} description For a screen reader. Null if the text beside the plot says enough.
 * @param {...unknown} content
 */
export function plot(axis, description, ...content) {
  /** @param {PointerEvent & { currentTarget: Element }} event */
  const onpointermove = ({ clientX, currentTarget }) => {
    const box = currentTarget.getBoundingClientRect()
    axis.point((clientX - box.left) / box.width)
  }
  const shades = axis.outages.map(outage => {
    const { left, width } = axis.extent(outage)
    return [h('rect.outage', { x: percent(left), width: percent(width), height: '100%' }), verticalLine('line.edge', left), verticalLine('line.edge', left + width)]
  })
  const meaning = description ? { role: 'img', 'aria-label': description } : { 'aria-hidden': 'true' }
  return h('svg.plot', { ...meaning, onpointermove, onpointerleave: () => axis.point(null) },
    h('g', axis.ticks().map(tick => verticalLine('line.grid', tick.share))),
    h('g', content),
    h('g.shades', shades),
    axis.pointer !== null && verticalLine('line.pointer', axis.pointer))
}

/** @param {TimeAxis} axis */
export function axisLabels(axis) {
  const fitting = axis.ticks().filter(({ share, label }) => Math.min(share, 1 - share) > axis.room(label) / 2 - 0.8 / axis.widthRem)
  return h('svg.axis', { 'aria-hidden': 'true' }, fitting.map(({ share, label }) => h('text', { x: percent(share), y: '75%' }, label)))
}
