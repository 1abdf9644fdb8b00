/** @param {string} text @returns {{ value: any, spellings: Spellings }} */
export function parse(text: string): {
    value: any;
    spellings: Spellings;
};
/**
 * `JSON.stringify` would turn NaN into null, and a promise or a map into {}. In a document, both delete.
 * @param {any} given
 * @param {{ spellings?: Spellings, canDelete?: boolean }} rules
 * @returns {string}
 */
export function stringify(given: any, { spellings, canDelete }?: {
    spellings?: Spellings;
    canDelete?: boolean;
}): string;
/** A number of a document that a `number` cannot hold. It is written back with all its digits. */
export class LongNumber extends Number {
    /** @param {string} text @throws {TypeError} If it is not a JSON number. */
    constructor(text: string);
    /** @readonly The number as the document has it. */
    readonly text: string;
    /** @returns {string} All digits. */
    toString(): string;
}
/** Remembers how the documents that a client has read spell their numbers. */
export class Documents {
    /** @private @type {WeakMap<object, Spellings>} */
    private byValue;
    /** @private @type {Map<string, Spellings>} For copies of a value. The oldest read comes first. */
    private byPath;
    /** @param {string} path @param {string | import('./patch.js').PatchedText} json @param {string} values */
    decode(path: string, json: string | import('./patch.js').PatchedText, values: string): any;
    /** @param {string} path @param {object} value @param {boolean} canDelete */
    encode(path: string, value: object, canDelete: boolean): string;
}
/**
 * The texts of numbers such as `1.10`, by their place in a document.
 */
export type Spellings = Map<string, string>;
