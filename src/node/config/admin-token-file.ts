import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import * as z from 'zod'
import { shellWord } from '../../base/shell-word.ts'
import { errorMessage } from '../../base/text.ts'

/** `token` is a function, so that it is in no dump of the settings. */
export type AdminTokenFile = { readonly path: string; readonly token: () => string }

/** Tokens are stored with a fast hash, so a short one could be guessed. They travel in a header. */
const TOKEN = /^[!-~]{32,512}$/

/** The setting `admin_token_file`. A refusal never quotes the content of the file. */
export const AdminTokenFile = z
  .string()
  .min(1)
  .transform((given, { issues }): AdminTokenFile => {
    const path = resolve(given)
    const refuse = (problem: string) => {
      const message = `admin_token_file: ${problem}`
      issues.push({ code: 'custom', message, input: given, params: { isSentence: true } })
      return z.NEVER
    }
    try {
      const token = readFileSync(path, 'utf8').trim()
      if (TOKEN.test(token)) return { path, token: () => token }
    } catch (cause) {
      return refuse(errorMessage(cause))
    }
    return refuse(
      `${path} must contain a token of 32 to 512 ASCII characters without spaces: generate one with \`(umask 077; openssl rand -hex 32 > ${shellWord(path)})\``,
    )
  })
