import * as z from 'zod'
import { PathPrefix } from './path-prefix.ts'

/** The setting `public_url`, without a trailing slash. It is pasted into build files. */
export const PublicUrl = z
  .string()
  .refine(
    (text) => /^https?:\/\/[\w.:[\]-]+(?:\/[\w.~-]+)*\/?$/i.test(text) && URL.canParse(text),
    'must be a URL like "https://repo.example.com"',
  )
  .transform((text) => new URL(text).href.replace(/\/$/, ''))

/** Returns the host name of `public_url`. An IPv6 address is in brackets. */
export function publicHostOf({
  publicUrl,
}: {
  publicUrl?: string | undefined
}): string | undefined {
  return publicUrl === undefined ? undefined : new URL(publicUrl).hostname
}

/**
 * Returns the path of `public_url`, or an empty string if it has none or it conflicts with a
 * built-in path.
 */
export function publicPathOf({ publicUrl }: { publicUrl?: string | undefined }): string {
  if (!publicUrl) return ''
  const prefix = PathPrefix.safeParse(new URL(publicUrl).pathname)
  return prefix.success ? prefix.data : ''
}
