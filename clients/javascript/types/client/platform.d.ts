/** @type {Record<string, string | undefined>} */
export const environment: Record<string, string | undefined>;
export const isNode: false;
export namespace abilities {
    export { isNode as maySendHeaders };
}
/** The module `fs`, which Node 20.16 and later give without waiting. */
export const readyFiles: any;
export function load(name: string): Promise<any>;
export function loadFiles(): Promise<any>;
export function loadCrypto(): Promise<Crypto>;
