/**
 * Reads an answer to `?raw`, whose headers have the stat.
 * @param {string} path
 * @param {import('./exchange.js').Answer} answer
 */
export function znodeOf(path: string, { headers, bytes, tag }: import('./exchange.js').Answer): {
    path: string;
    text: string | undefined;
    bytes: Uint8Array;
    stat: Stat;
    tag: string;
};
export type Stat = {
    czxid: string;
    mzxid: string;
    pzxid: string;
    ctime: number;
    mtime: number;
    version: number;
    cversion: number;
    aversion: number;
    dataLength: number;
    numChildren: number;
    mode: string;
    ephemeralOwner: string | null;
    ttlMs: number | null;
};
