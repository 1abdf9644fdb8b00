/** @param {string | null | undefined} text */
export function tokenIn(text: string | null | undefined): string | null;
/** @param {string} file @param {string | null} last Stays in use while the file is being replaced. */
export function readToken(file: string, last: string | null): Promise<string>;
/**
 * The claim `exp` of a JWT, in milliseconds since 1970. Any other token never expires.
 * @param {string} token
 */
export function expiryOf(token: string): number;
/**
 * Lets all requests share one call of a program's token function. The result serves for a second.
 * @param {() => string | Promise<string>} getToken
 */
export function sharedCalls(getToken: () => string | Promise<string>): () => Promise<string>;
/**
 * Waits for another token. False if none comes in time.
 * @param {() => Promise<string | null>} read
 * @param {string | null} refused
 * @param {number} limit With 0, the token is read once.
 * @param {AbortSignal} [signal]
 */
export function tokenChanges(read: () => Promise<string | null>, refused: string | null, limit: number, signal?: AbortSignal | undefined): Promise<boolean>;
/** For how long a running subscription or session waits for a new token in its file. */
export const longestTokenWait: 30000;
