/** @param {string} message */
export function warnOnce(message: string): void;
/** @param {object} others The options that a call does not know. */
export function warnOfUnknown(others: object): void;
/** @param {Record<string, unknown>} options Those of a write. */
export function warnOfLostConditions(options: Record<string, unknown>): void;
