/**
 * @typedef {object} Message
 * @property {string} method
 * @property {string} node
 * @property {string} target With its query.
 * @property {Record<string, string>} headers
 * @property {any} body Text, bytes, a blob, or nothing.
 * @property {RequestCredentials} [credentials]
 * @property {AbortSignal} signal Ends the transfer. It is aborted in the end.
 */
/** @typedef {Pick<Headers, 'get' | 'has'> & Iterable<[string, string]>} Fields */
/**
 * @typedef {object} Receiver
 * @property {(status: number, headers: Fields) => boolean} onHead Says whether the body is wanted. A browser gives a redirect the status 0.
 * @property {(piece: Uint8Array) => void} onPiece
 */
/** @param {Message} message @param {Receiver} receiver @returns {Promise<void>} */
export function sendByFetch({ method, node, target, headers, body, credentials, signal }: Message, { onHead, onPiece }: Receiver): Promise<void>;
export namespace transport {
    /** @param {Message} message @param {Receiver} receiver @returns {Promise<void>} */
    function send({ method, node, target, headers, body, signal }: Message, { onHead, onPiece }: Receiver): Promise<void>;
}
export type Message = {
    method: string;
    node: string;
    /**
     * With its query.
     */
    target: string;
    headers: Record<string, string>;
    /**
     * Text, bytes, a blob, or nothing.
     */
    body: any;
    credentials?: RequestCredentials | undefined;
    /**
     * Ends the transfer. It is aborted in the end.
     */
    signal: AbortSignal;
};
export type Fields = Pick<Headers, 'get' | 'has'> & Iterable<[string, string]>;
export type Receiver = {
    /**
     * Says whether the body is wanted. A browser gives a redirect the status 0.
     */
    onHead: (status: number, headers: Fields) => boolean;
    onPiece: (piece: Uint8Array) => void;
};
