/**
 * Adds the default's keys that the document lacks, at every depth.
 * @param {any} document
 * @param {any} fallback
 * @returns {any}
 */
export function filled(document: any, fallback: any): any;
/**
 * The paths at which text replaces a boolean, a number or a list.
 * @param {any} document
 * @param {any} fallback
 * @param {string} path
 * @returns {string[]}
 */
export function turnedToText(document: any, fallback: any, path: string): string[];
