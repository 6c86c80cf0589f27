/**
 * The platform as the pure files see it: no timers, no process, no sockets, no files. Only what computes.
 * `tsconfig.core.json` compiles every file that is not an I/O file against this list.
 */
declare class TextEncoder {
  encode(text: string): Uint8Array<ArrayBuffer>
  encodeInto(text: string, into: Uint8Array): { read: number; written: number }
}
declare class TextDecoder {
  readonly encoding: string
  /** Throws a RangeError when the encoding is not known. */
  constructor(label: string, options?: { fatal?: boolean; ignoreBOM?: boolean })
  decode(bytes: Uint8Array, options?: { stream: boolean }): string
}
interface AbortSignal {
  readonly aborted: boolean
  throwIfAborted(): void
}
declare class AbortController {
  readonly signal: AbortSignal
  abort(): void
}
declare class URLSearchParams {
  constructor(query: string)
  get(name: string): string | null
  has(name: string): boolean
}
declare class URL {
  static canParse(url: string): boolean
  static parse(url: string): URL | null
  constructor(url: string)
  readonly host: string
  readonly hostname: string
  readonly origin: string
  readonly pathname: string
  readonly protocol: string
  readonly search: string
  readonly username: string
  readonly password: string
}

declare module 'node:crypto' {
  interface Hash {
    update(bytes: Uint8Array | string): Hash
    digest(): Uint8Array
    digest(encoding: 'hex'): string
  }
  function createHash(algorithm: 'md5' | 'sha1' | 'sha256' | 'sha512'): Hash
  interface Gcm {
    setAAD(bytes: Uint8Array): Gcm
    final(): Uint8Array
    getAuthTag(): Uint8Array
  }
  function createCipheriv(algorithm: 'aes-256-gcm', key: Uint8Array, nonce: Uint8Array): Gcm
  function createHmac(algorithm: 'sha1' | 'sha256', key: Uint8Array): Hash
  interface KeyObject {
    readonly asymmetricKeyType?: string
    export(form: { type: 'spki'; format: 'pem' }): string
  }
  function createPrivateKey(pem: string): KeyObject
  function createPublicKey(key: string | KeyObject): KeyObject
  /** Without an algorithm the key must be an Ed25519 one, whose signatures need no randomness. */
  function sign(algorithm: null, bytes: Uint8Array, key: KeyObject): Uint8Array
  function verify(
    algorithm: null,
    bytes: Uint8Array,
    key: KeyObject,
    signature: Uint8Array,
  ): boolean
  function hash(algorithm: 'sha256', bytes: Uint8Array, encoding: 'buffer'): Uint8Array
  function hash(
    algorithm: 'md5' | 'sha1' | 'sha256',
    data: Uint8Array | string,
    encoding: 'hex',
  ): string
  function timingSafeEqual(a: Uint8Array, b: Uint8Array): boolean
}
declare module 'node:zlib' {
  function crc32(bytes: Uint8Array, previous?: number): number
  function gzipSync(bytes: Uint8Array): Uint8Array
  function gunzipSync(bytes: Uint8Array, options: { maxOutputLength: number }): Uint8Array
  function inflateRawSync(bytes: Uint8Array, options: { maxOutputLength: number }): Uint8Array
  function zstdCompressSync(bytes: Uint8Array): Uint8Array
  function zstdDecompressSync(bytes: Uint8Array, options: { maxOutputLength: number }): Uint8Array
}

/** Opaque here: a pure file may pass a request on, never read from it. */
declare module 'node:http' {
  type IncomingMessage = { readonly __opaque: 'request' }
  type ServerResponse = { readonly __opaque: 'response' }
}
