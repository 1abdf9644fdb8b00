/** A node's refusal, or the reason why no node has answered. */
export class AviaryError extends Error {
  /** @param {string} code @param {string} message @param {Record<string, any>} [problem] */
  constructor(code, message, problem = {}) {
    super(message)
    this.name = 'AviaryError'
    /** A node's problem code, or `unavailable`, `origin`, `certificate`, `not-aviary`, `closed` or `lock-lost`. */
    this.code = code
    /** @type {'not-applied' | 'applied' | 'unknown'} Whether the request has changed anything. */
    this.outcome = problem.outcome ?? 'not-applied'
    /** @type {number | undefined} */
    this.status = problem.status
    /** The node's whole answer. */
    this.problem = problem
  }
}

/**
 * For `catch`: gives null for these codes, and throws any other error.
 * @param {string[]} codes
 */
export const expecting = (...codes) => (/** @type {unknown} */ error) => {
  if (error instanceof AviaryError && codes.includes(error.code)) return null
  throw error
}
