/**
 * The `Idempotency-Key` for all copies of one write.
 * @param {KeySlot} slot
 * @param {Pick<Crypto, 'getRandomValues'>} random
 */
export function newHeader({ key, number }: KeySlot, random: Pick<Crypto, 'getRandomValues'>): string;
export function newKey(random: Pick<Crypto, 'getRandomValues'>): string;
/** The slots that no write is using. */
export class KeySlots {
    /** @private @type {{ slot: KeySlot, maxAge: number }[]} */
    private free;
    /** @private */
    private idle;
    /**
     * @param {string | null} token
     * @param {Pick<Crypto, 'getRandomValues'>} random
     * @returns {KeySlot}
     */
    take(token: string | null, random: Pick<Crypto, 'getRandomValues'>): KeySlot;
    /**
     * @param {KeySlot} slot
     * @param {Pick<Headers, 'get' | 'has'>} headers Those of the successful answer to the slot's write.
     */
    keepIfOffered(slot: KeySlot, headers: Pick<Headers, 'get' | 'has'>): void;
    /** @private */
    private dropAllIfIdle;
}
/**
 * A key, and the number of its next write.
 */
export type KeySlot = {
    /**
     * The credentials that may use the slot.
     */
    token: string | null;
    key: string;
    number: number;
    age: () => number;
};
