/** @type {Record<string, string | undefined>} */
export const environment: Record<string, string | undefined>;
/** The module `fs`, which Node 20.16 and later give without waiting. */
export const readyFiles: any;
export function loadFiles(): Promise<any>;
export function loadCrypto(): Promise<Crypto>;
