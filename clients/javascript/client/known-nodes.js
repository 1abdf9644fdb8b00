// Which nodes a client may ask. Source: docs/reference/http.md, "Following the members".

const ranks = { configured: 0, learned: 1, departed: 2 }
/** Another node would answer these differently. */
const routesOfOneNode = /^\/(metrics|commands|v1\/recovery)/

/**
 * Each URL with its mark, in the form of a configured address. The URL is empty unless it has `https`.
 * @param {string} members
 */
const entriesOf = members => members.split(' ').slice(1).map(entry => {
  const [url, mark = ''] = entry.split(';')
  const isValid = /^https:\/\/([\w.-]+|\[[\w.:]+\])(:\d{1,5})?$/.test(url)
  return { url: isValid ? url.toLowerCase().replace(/:443$/, '') : '', mark }
})

/** The configured nodes, and the members that these have named. */
export class KnownNodes {
  /**
   * @param {string[]} nodes
   * @param {{ isVerified: boolean, maySendHeaders: boolean }} platform In a browser, a header would need a preflight.
   */
  constructor(nodes, { isVerified, maySendHeaders }) {
    this.configured = [...new Set(nodes)]
    this.tag = '0'
    /** @type {string | null} */
    this.ensemble = null
    /** @private */
    this.isVerified = isVerified && maySendHeaders
    /** @private */
    this.maySendHeaders = maySendHeaders
    /** @private @type {string[]} */
    this.learned = []
    /** @private @type {string[] | null} The configured nodes that the list lacks; null before the first list. */
    this.departed = null
    /** @private @type {Map<string, string>} The nodes that have refused `ensemble`, each with the name of its own. */
    this.strangers = new Map()
    /** @private @type {Set<string>} */
    this.reported = new Set()
  }

  get all() { return this.ranked([...this.configured, ...this.learned]) }

  /** @param {string} node */
  rank(node) { return this.learned.includes(node) ? ranks.learned : this.departed?.includes(node) ? ranks.departed : ranks.configured }

  /**
   * Sorts by rank, and keeps the order within each rank.
   * @param {string[]} order
   */
  ranked(order) { return this.learned.length || this.departed?.length ? [...order].sort((one, other) => this.rank(one) - this.rank(other)) : order }

  /**
   * Fits an order to a new list. Its first node stays first, unless it has left.
   * @param {string[]} order
   */
  arranged(order) {
    const { all } = this
    const known = [...new Set([...order, ...all])].filter(each => all.includes(each))
    const kept = known.slice(0, 1).filter(each => this.rank(each) !== ranks.departed)
    return [...kept, ...this.ranked(known.slice(kept.length))]
  }

  /** @param {string} node @param {string} target */
  mayAsk(node, target) { return !this.learned.includes(node) || !routesOfOneNode.test(target) }

  /** @param {string} node */
  headers(node) {
    const hasSeveral = this.maySendHeaders && this.configured.length + this.learned.length > 1
    return { 'Aviary-Members': this.trusts(node) ? this.tag : null, 'Aviary-Ensemble': hasSeveral ? this.ensemble ?? 'several' : null }
  }

  /**
   * Takes in a node's answer.
   * @param {string} node
   * @param {number} status
   * @param {Pick<Headers, 'get'>} headers
   * @returns {{ code: string, message: string }[]} Warnings.
   */
  note(node, status, headers) {
    const [name, members] = [headers.get('aviary-ensemble'), headers.get('aviary-members')]
    if (status === 421 && name) {
      this.strangers.set(node, name)
      this.followMajority(this.all.filter(each => this.rank(each) !== ranks.departed))
      return []
    }
    this.strangers.delete(node)
    if (name && (this.ensemble ?? 'none') === 'none') this.ensemble = name
    const unreported = this.ensemble && this.strangers.size ? [...this.strangers.keys()].filter(each => !this.reported.has(each)) : []
    for (const each of unreported) this.reported.add(each)
    const left = members && this.trusts(node) && entriesOf(members)[0]?.url === node ? this.believe(members) : []
    return [
      ...unreported.map(each => ({ code: 'other-ensemble', message: `${each} belongs to another ensemble, so it is not used.` })),
      ...left.map(each => ({ code: 'member-left', message: `${each} has left the list of members. Replace it among your addresses.` })),
    ]
  }

  /**
   * Each node was asked, and none has served the request.
   * @param {boolean} hasMetMember Whether a node has answered that is no stranger.
   */
  noteFailedRound(hasMetMember) {
    const names = this.namesAt(this.all)
    // Members without a leader give way to a restored node too.
    const successor = names.find(each => each.endsWith(';successor'))
    if (successor) return this.follow(successor)
    if (hasMetMember) return
    if (names.length && !this.ensemble) this.follow(names[0])
    else this.followMajority(this.configured)
  }

  /** @private @param {string} node */
  trusts(node) { return this.isVerified && node.startsWith('https://') }

  /** @private @param {string[]} nodes */
  namesAt(nodes) { return nodes.flatMap(each => this.strangers.get(each) ?? []) }

  /** @private @param {string[]} nodes */
  followMajority(nodes) {
    const names = this.namesAt(nodes)
    const name = names.find(one => 2 * names.filter(other => other === one).length > nodes.length)
    if (name) this.follow(name)
  }

  /** @private @param {string} name */
  follow(name) {
    this.ensemble = name.split(';')[0]
    this.strangers = new Map([...this.strangers].filter(([, own]) => own !== name))
  }

  /**
   * Returns the configured nodes that have left since the last list.
   * @private
   * @param {string} members
   */
  believe(members) {
    const entries = entriesOf(members)
    const gone = this.configured.filter(node => !entries.some(({ url, mark }) => url === node && ['', 'observer'].includes(mark)))
    const left = gone.filter(node => this.departed?.includes(node) === false)
    this.learned = entries.filter(({ url, mark }) => url && !mark && !this.configured.includes(url)).map(({ url }) => url)
    this.departed = gone
    this.tag = members.split(' ')[0]
    return left
  }
}
