/** @param {string | null | undefined} text */
export function tokenIn(text: string | null | undefined): string | null;
/** @param {string} file @param {string | null} last Stays in use while the file is being replaced. */
export function readToken(file: string, last: string | null): Promise<string>;
