import { pauseAfter } from './retries.js'
import { longestTokenWait } from './token.js'

/**
 * Where and when a session is renewed: at two nodes in turn, so that the failure of one leaves an
 * open connection. Source: docs/internals/calls.md, "Renewing a session".
 */
export class RenewalPlan {
  /**
   * @param {string[]} nodes
   * @param {string} opener The node that has opened the session.
   * @param {number} timeout
   * @param {import('./known-nodes.js').KnownNodes} known
   */
  constructor(nodes, opener, timeout, known) {
    /** @private */
    this.known = known
    /** @private That of the list of members which `nodes` fits. */
    this.tag = known.tag
    /** @private The next node comes first. */
    this.nodes = nodes
    /** @private */
    this.timeout = timeout
    /** @private */
    this.lastGood = opener
    /** @private The attempts since the last confirmation. */
    this.attempts = 0
    /** @private Those of them that have failed within their head start. */
    this.failures = 0
    this.confirmed(opener)
  }

  /**
   * The next attempt. After its `headStart` without an answer, another one begins beside it.
   * @param {number} age The time since the last confirmed renewal was sent.
   */
  next(age) {
    const [node, ...others] = this.tag === this.known.tag ? this.nodes : this.known.arranged(this.nodes)
    this.tag = this.known.tag
    this.nodes = [...others, node]
    this.attempts++
    const usual = Math.min(this.timeout / 8, 5000)
    if (this.attempts <= 3) return { node, patience: this.timeout / 2, headStart: usual }
    // Overloaded nodes serve only some new connections, so a lease in danger needs many tries.
    return { node, patience: usual, headStart: age < this.timeout ? Math.max(usual / 10, 250) : usual }
  }

  /** @param {string} node */
  confirmed(node) {
    this.nodes = this.nodes.filter(each => each !== node)
    // A learned node takes no turns with a configured one.
    this.nodes.splice(this.known.rank(this.nodes[0] ?? node) > this.known.rank(node) ? 0 : 1, 0, node)
    this.lastGood = node
    this.attempts = 0
    this.failures = 0
  }

  pauseAfterFailure() {
    this.failures++
    const rounds = this.failures / this.nodes.length
    return Number.isInteger(rounds) ? Math.min(pauseAfter(rounds - 1), this.timeout / 12) : 0
  }

  /**
   * Whether an error ends the session. A token may be valid at only one node.
   * @param {string} code
   * @param {string} node
   * @param {number} age
   * @param {boolean} canGetToken
   */
  isFinal(code, node, age, canGetToken) {
    if (code === 'session-expired' || code === 'closed') return true
    if (code === 'unavailable' || code === 'certificate') return false
    if (code === 'unauthenticated' && canGetToken && age < this.timeout / 6 + longestTokenWait) return false
    return age > this.timeout || node === this.lastGood
  }
}
