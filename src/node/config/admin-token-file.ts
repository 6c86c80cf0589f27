import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import * as z from 'zod'
import { shellWord } from '../../base/shell-word.ts'
import { errorMessage } from '../../base/text.ts'

/** The token file and its content. `token` is a function to keep it out of settings dumps. */
export type AdminTokenFile = { readonly path: string; readonly token: () => string }

/**
 * Token format: printable ASCII, because it is sent in a header. Tokens are stored with a fast
 * hash, so a short token could be guessed.
 */
const TOKEN_PATTERN = /^[!-~]{32,512}$/

/** The setting `admin_token_file`. Error messages never quote the file's content. */
export const AdminTokenFile = z
  .string()
  .min(1)
  .transform((configuredPath, { issues }): AdminTokenFile => {
    const path = resolve(configuredPath)
    const reject = (problem: string) => {
      const message = `admin_token_file: ${problem}`
      issues.push({ code: 'custom', message, input: configuredPath, params: { isSentence: true } })
      return z.NEVER
    }
    try {
      const token = readFileSync(path, 'utf8').trim()
      if (TOKEN_PATTERN.test(token)) return { path, token: () => token }
    } catch (cause) {
      return reject(errorMessage(cause))
    }
    return reject(
      `${path} must contain a token of 32 to 512 ASCII characters without spaces: generate one with \`(umask 077; openssl rand -hex 32 > ${shellWord(path)})\``,
    )
  })
