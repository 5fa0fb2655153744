import { createCipheriv, createDecipheriv, createPrivateKey, hash, hkdfSync, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type * as z from 'zod';
import { type EtcdClient, type KeyValue, keysWithPrefix, type Operation, putOperation, rangeOperation } from '#cluster';
import { readText } from '#pki';
import { portalFiles } from '../../dir/layout.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { type PortalKeyFile, parsePortalKeyFile } from './key-file.ts';

// Encrypts the portal's records in the store, and binds each value to the store key that holds it. Otherwise a user who
// may write every key could invite themselves as root, and a user who may read every key could steal the tokens of
// others.

/** The options for every request that the portal sends to the store. */
export const storeCallOptions = { timeoutMs: 5_000 } as const;

/** The most operations to put in one transaction. It is below any `max-txn-ops` that is used in practice. */
export const maxTxnOperations = 16;

const algorithm = 'aes-256-gcm';
const ivLength = 12;
const tagLength = 16;

export function recordKeyOf(keyPem: string): Uint8Array {
  const secret = createPrivateKey(keyPem).export({ type: 'pkcs8', format: 'der' });
  return new Uint8Array(hkdfSync('sha256', secret, '', 'records of the quorate portal', 32));
}

/**
 * Derives the record encryption key from the portal's key file. During a rotation, the outgoing key is used until the
 * rotation is finished, so that cancelling it loses no records.
 */
export const recordKeyIn = ({ keyPem, outgoing }: PortalKeyFile): Uint8Array => recordKeyOf(outgoing?.keyPem ?? keyPem);

/**
 * Derives the record encryption key from the key of the portal's CA, which only the portal and DIR have.
 * @throws {@link PkiError} `file-missing` if the folder has no key file.
 */
export const deriveRecordKey = async (folder: string): Promise<Uint8Array> =>
  recordKeyIn(parsePortalKeyFile(await readText(join(folder, portalFiles.authorityKey))));

/** Identifies a record encryption key, and so a key of the portal's CA, without revealing it. */
export const recordKeyId = (seal: Uint8Array): string => hash('sha256', seal).slice(0, 16);

interface Opened<Value> extends Pick<KeyValue, 'modRevision'> {
  readonly key: string;
  readonly value: Value;
}

/** Reads and writes encrypted JSON values. Values that can't be decrypted are treated as absent. */
export class EncryptedStore {
  /** The underlying client, for unencrypted requests. */
  readonly client: EtcdClient;
  readonly #seal: Uint8Array;

  constructor(client: EtcdClient, seal: Uint8Array) {
    this.client = client;
    this.#seal = seal;
  }

  get sealId(): string {
    return recordKeyId(this.#seal);
  }

  async get<Value>(key: string, shape: z.ZodType<Value>): Promise<Opened<Value> | undefined> {
    const found = await this.client.get(key, storeCallOptions);
    return found && this.#opened(found, shape)[0];
  }

  /** Returns the revision of the value at `key` if that value can't be decrypted, and otherwise 0. */
  async unreadableRevision(key: string): Promise<number> {
    const found = await this.client.get(key, storeCallOptions);
    return found !== undefined && decryptValue(this.#seal, key, found.value) === undefined ? found.modRevision : 0;
  }

  async list<Value>(prefix: string, shape: z.ZodType<Value>): Promise<readonly Opened<Value>[]> {
    const { kvs } = await this.client.range(keysWithPrefix(prefix), storeCallOptions);
    return kvs.flatMap((kv) => this.#opened(kv, shape));
  }

  async getAll<Value>(keys: readonly string[], shape: z.ZodType<Value>): Promise<readonly Opened<Value>[]> {
    const starts = Array.from(
      { length: Math.ceil(keys.length / maxTxnOperations) },
      (_, index) => index * maxTxnOperations,
    );
    const responses = await mapConcurrent(starts, (start) =>
      this.client.txn(
        {
          success: keys.slice(start, start + maxTxnOperations).map((key) => rangeOperation({ key: Buffer.from(key) })),
        },
        storeCallOptions,
      ),
    );
    return responses
      .flatMap(({ results }) => results.flatMap((result) => (result.kind === 'range' ? result.kvs : [])))
      .flatMap((kv) => this.#opened(kv, shape));
  }

  async put(key: string, value: object): Promise<void> {
    await this.client.txn({ success: [this.putting(key, value)] }, storeCallOptions);
  }

  /**
   * Re-encrypts the values under `prefix` from the key `earlier` to the current key. A value that another client writes
   * in the meantime is left alone.
   */
  async reencrypt(prefix: string, earlier: Uint8Array): Promise<void> {
    const { kvs } = await this.client.range(keysWithPrefix(prefix), storeCallOptions);
    await mapConcurrent(kvs, async ({ key, value, modRevision }) => {
      const opened = decryptValue(earlier, key, value);
      if (opened === undefined) return;
      const compare = [{ key, result: 'equal', against: { target: 'mod', number: modRevision } }] as const;
      const success = [this.putting(Buffer.from(key).toString(), opened as object)];
      await this.client.txn({ compare, success }, storeCallOptions);
    });
  }

  /** Returns a transaction operation that puts the encrypted value at `key`. */
  putting(key: string, value: object): Operation {
    return putOperation(key, encryptValue(this.#seal, key, value));
  }

  #opened<Value>({ key, value, modRevision }: KeyValue, shape: z.ZodType<Value>): Opened<Value>[] {
    const opened = decryptValue(this.#seal, key, value);
    // `parse` throws on an invalid value on purpose: an unparsable revocation list must not count as empty.
    return opened === undefined ? [] : [{ key: Buffer.from(key).toString(), value: shape.parse(opened), modRevision }];
  }
}

/**
 * Encrypts a value as JSON, with the key `seal`.
 * @param context - The associated data. Decryption fails unless it is given the same context.
 */
export function encryptValue(seal: Uint8Array, context: string, value: object): Buffer {
  const iv = randomBytes(ivLength);
  const cipher = createCipheriv(algorithm, seal, iv).setAAD(Buffer.from(context));
  const text = Buffer.concat([cipher.update(JSON.stringify(value)), cipher.final()]);
  return Buffer.concat([iv, cipher.getAuthTag(), text]);
}

/**
 * Decrypts a result of `encryptValue`. Returns undefined if the key or the context differs, or the data is not
 * encrypted.
 */
export function decryptValue(seal: Uint8Array, context: string | Uint8Array, bytes: Uint8Array): unknown {
  const iv = bytes.subarray(0, ivLength);
  const tag = bytes.subarray(ivLength, ivLength + tagLength);
  if (tag.length < tagLength) return undefined;
  const decipher = createDecipheriv(algorithm, seal, iv).setAAD(Buffer.from(context)).setAuthTag(tag);
  try {
    return JSON.parse(
      Buffer.concat([decipher.update(bytes.subarray(ivLength + tagLength)), decipher.final()]).toString(),
    );
  } catch {
    return undefined;
  }
}
