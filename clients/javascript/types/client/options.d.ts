/**
 * @param {object} others The options that a call does not know.
 * @throws {TypeError} If there are any.
 */
export function refuseUnknown(others: object): void;
/**
 * @param {Record<string, unknown>} options Those of a write, or the headers of a request.
 * @throws {TypeError} For a condition without a value.
 */
export function refuseEmptyConditions(options: Record<string, unknown>): void;
/**
 * @param {Record<string, unknown>} operation A step of a transaction. JSON would leave an undefined member out.
 * @throws {TypeError} For such a member, and for a condition without a value.
 */
export function refuseGaps(operation: Record<string, unknown>): void;
