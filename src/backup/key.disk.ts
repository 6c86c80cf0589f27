/** The key that encrypts the control state in backups: 32 random bytes, in a file as hex. */

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { readFile, realpath } from 'node:fs/promises'
import { basename, dirname, join, sep } from 'node:path'
import * as z from 'zod'
import { hex, utf8 } from '../base/bytes.ts'
import { makeDirectory } from '../base/directory.disk.ts'
import { hmacSha256 } from '../base/hash.ts'
import { parseJson } from '../base/json.ts'
import { authenticatedText, type Contents, ControlRecord } from './contents.ts'
import { backupFailure } from './failure.ts'
import { syncDirectory, unlessMissing, writeSynced } from './files.disk.ts'

const NONCE_BYTES = 12
const TAG_BYTES = 16

export class BackupKey {
  readonly file: string
  /** Names the key in backups and messages. Reveals nothing of it. */
  readonly id: string
  readonly #bytes: Uint8Array

  private constructor(file: string, bytes: Uint8Array) {
    this.file = file
    this.id = hex(hmacSha256(bytes, utf8('aether backup key id'))).slice(0, 16)
    this.#bytes = bytes
  }

  /** Undefined when the file does not exist. */
  static async read(file: string): Promise<BackupKey | undefined> {
    const text = await unlessMissing(readFile(file, 'latin1'))
    if (text === undefined) return undefined
    // A key that comes back from a password manager may have a BOM, CRLF, capitals, or be UTF-16.
    const digits = text.replace(/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '').replace(/[\s\0]/g, '')
    if (/^[0-9a-f]{64}$/i.test(digits)) return new BackupKey(file, Buffer.from(digits, 'hex'))
    throw backupFailure(
      `${file} is no backup key, which consists of 64 hexadecimal digits`,
      'Name the file that aether backup create has made.',
    )
  }

  /** Makes a new key, durably. Rejects when the file exists. */
  static async create(file: string): Promise<BackupKey> {
    const bytes = randomBytes(32)
    makeDirectory(dirname(file))
    await writeSynced(file, `${hex(bytes)}\n`)
    await syncDirectory(dirname(file))
    return new BackupKey(file, bytes)
  }

  /** The value for `Contents.control`: AES-256-GCM, which also authenticates the sections. */
  encrypt(control: readonly ControlRecord[], contents: Pick<Contents, 'sections'>): string {
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv('aes-256-gcm', this.#bytes, nonce)
    cipher.setAAD(utf8(authenticatedText(contents)))
    const body = [cipher.update(JSON.stringify(control), 'utf8'), cipher.final()]
    return Buffer.concat([nonce, ...body, cipher.getAuthTag()]).toString('base64')
  }

  /** Undefined when the backup was altered, or has another key. */
  decrypt(contents: Contents): ControlRecord[] | undefined {
    const sealed = Buffer.from(contents.control, 'base64')
    try {
      const nonce = sealed.subarray(0, NONCE_BYTES)
      const cipher = createDecipheriv('aes-256-gcm', this.#bytes, nonce, {
        authTagLength: TAG_BYTES,
      })
      cipher.setAAD(utf8(authenticatedText(contents))).setAuthTag(sealed.subarray(-TAG_BYTES))
      const body = [cipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]
      return z.array(ControlRecord).safeParse(parseJson(Buffer.concat(body).toString())).data
    } catch {
      return undefined
    }
  }
}

/** Whether `file` lies in `directory`, after following links. Neither has to exist. */
export async function isInside(file: string, directory: string): Promise<boolean> {
  return (await resolveLinks(file)).startsWith(join(await resolveLinks(directory), sep))
}

async function resolveLinks(path: string): Promise<string> {
  const real = await unlessMissing(realpath(path))
  return real ?? join(await resolveLinks(dirname(path)), basename(path))
}
