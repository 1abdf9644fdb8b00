/** @param {string | null | undefined} text */
export function tokenIn(text: string | null | undefined): string | null;
/** @param {string} file @param {string | null} last Stays in use while the file is being replaced. */
export function readToken(file: string, last: string | null): Promise<string>;
/**
 * Waits for another token in the file. False if none comes in time.
 * @param {string} file
 * @param {string | null} refused
 * @param {number} limit With 0, the file is read once.
 * @param {AbortSignal} [signal]
 */
export function tokenChanges(file: string, refused: string | null, limit: number, signal?: AbortSignal | undefined): Promise<boolean>;
/** For how long a running subscription or session waits for a new token in its file. */
export const longestTokenWait: 30000;
