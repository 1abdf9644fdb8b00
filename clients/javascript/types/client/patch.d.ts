/** @param {string} document JSON without white space before it. @param {string} patch The same. @returns {string} */
export function patched(document: string, patch: string): string;
