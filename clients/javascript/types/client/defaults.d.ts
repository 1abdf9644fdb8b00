/**
 * Adds the default's keys that the document lacks, at every depth.
 * @param {any} document
 * @param {any} fallback
 * @returns {any}
 */
export function filled(document: any, fallback: any): any;
