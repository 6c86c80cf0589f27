import * as z from 'zod'
import { PathPrefix } from './path-prefix.ts'

/** The setting `public_url`, without a slash at its end. It is pasted into build files. */
export const PublicUrl = z
  .string()
  .refine(
    (text) => /^https?:\/\/[\w.:[\]-]+(?:\/[\w.~-]+)*\/?$/i.test(text) && URL.canParse(text),
    'must be a URL like "https://repo.example.com"',
  )
  .transform((text) => new URL(text).href.replace(/\/$/, ''))

/** The host name in `public_url`; an IPv6 address is in brackets. */
export function publicHostOf({
  publicUrl,
}: {
  publicUrl?: string | undefined
}): string | undefined {
  return publicUrl === undefined ? undefined : new URL(publicUrl).hostname
}

/** Returns the path of `public_url`. Empty if it has none, or if the node's own paths begin so. */
export function publicPathOf({ publicUrl }: { publicUrl?: string | undefined }): string {
  return PathPrefix.safeParse(publicUrl && new URL(publicUrl).pathname).data ?? ''
}
