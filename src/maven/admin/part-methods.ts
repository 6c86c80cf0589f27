import * as z from 'zod/mini'
import * as api from '../../api-types/mirror.ts'
import { utf8 } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import {
  Frame,
  frameHead,
  inBlocks,
  parseManifest,
  signManifest,
  verifySigners,
} from '../../bundle-format/index.ts'
import {
  type AdminCall,
  type AdminMethod,
  type AdminRefusal,
  defineAdminMethod,
} from '../../slice/index.ts'
import type { BundleKeys } from './bundle-keys.ts'
import { type AdminParts, withNextStep } from './parts.ts'

/**
 * First line of a request that carries a bundle part. `allowUntrusted` accepts the part regardless
 * of who signed it.
 */
const Head = z.object({
  manifest: z.string(),
  signature: z.optional(z.string()),
  allowUntrusted: z._default(z.boolean(), false),
  files: z._default(z.array(z.int().check(z.gte(0))), []),
  hasSet: z._default(z.boolean(), false),
  hasAdvisories: z._default(z.boolean(), false),
})
type Head = z.output<typeof Head>

/**
 * Block size of an exported part. Large enough to make the overhead per stream event negligible.
 */
const BLOCK_BYTES = 256 * 1_024

/** Defines the admin methods that export bundle parts and import them at an air-gapped site. */
export function partMethods(parts: () => AdminParts): AdminMethod[] {
  return [
    defineAdminMethod(api.nextPart, async (input) => {
      const key = await parts().keys.signingKey()
      if (!key.ok) return key
      const next = await parts().backend.mirrorNext(input)
      if (!next.ok) return withNextStep(next)
      if (next.value === undefined) return ok({ isComplete: true } as const)
      const { bytes, sizeBytes, ...documents } = next.value
      const signature = signManifest(utf8(documents.manifest), key.value)
      const head = frameHead({ ...documents, sizeBytes, signature, signer: key.value.publicKey })
      return ok({ sizeBytes: head.length + sizeBytes, bytes: withHead(head, bytes) })
    }),

    defineAdminMethod(api.confirmPart, async (_, call) => {
      const part = await receive(call, skipVerification)
      if (!part.ok) return part
      const { manifest } = part.value
      const confirmed = await parts().backend.mirrorSent({ manifest })
      if (!confirmed.ok) return withNextStep(confirmed)
      await call.audit(`part for site ${manifest.site}`)
      return ok({})
    }),

    defineAdminMethod(api.examinePart, async (_, call) => {
      const part = await receive(call, (head) => verify(head, parts().keys))
      if (!part.ok) return part
      const { manifest, signers } = part.value
      const examined = await parts().backend.mirrorExamine({ manifest })
      return examined.ok ? ok({ ...examined.value, signers }) : withNextStep(examined)
    }),

    defineAdminMethod(api.importPart, async (_, call) => {
      const part = await receive(call, (head) => verify(head, parts().keys))
      if (!part.ok) return part
      const { manifest, files, hasSet, hasAdvisories, frame } = part.value
      const imported = await parts().backend.mirrorTake({
        manifest,
        files,
        hasSet,
        hasAdvisories,
        frame,
      })
      await frame.close()
      if (!imported.ok) return withNextStep(imported)
      const detail = hasAdvisories ? `${manifest.advisories?.records} advisories` : undefined
      await call.audit(`part for site ${manifest.site}`, { detail })
      return ok({})
    }),
  ]
}

async function* withHead(head: Uint8Array, bytes: AsyncIterable<Uint8Array>) {
  yield head
  yield* inBlocks(bytes, BLOCK_BYTES)
}

type Signers = Result<readonly string[], AdminRefusal>

const INVALID_HEAD =
  'The request body must begin with a line of JSON that contains the part’s manifest.'

/** Reads the first line of the body. The manifest is parsed only after `check` has passed. */
async function receive(call: AdminCall, check: (head: Head) => Promise<Signers>) {
  if (call.body === undefined) return invalid(INVALID_HEAD)
  const frame = new Frame(call.body())
  const line = await frame.head().catch(() => undefined)
  if (!line?.ok) return invalid(INVALID_HEAD)
  const head = Head.safeParse(line.value).data
  if (head === undefined) return invalid(INVALID_HEAD)
  const signers = await check(head)
  if (!signers.ok) return signers
  const manifest = parseManifest(utf8(head.manifest))
  if (!manifest.ok) return invalid(`This is not a valid bundle part: ${manifest.error.detail}.`)
  return ok({ ...head, manifest: manifest.value, signers: signers.value, frame })
}

/**
 * Verifies the part's signature and returns the signers' public keys. Fails unless a signer is
 * trusted or `allowUntrusted` is set.
 */
async function verify(head: Head, keys: BundleKeys): Promise<Signers> {
  const { manifest, signature, allowUntrusted } = head
  const signed = signature === undefined ? ok([]) : verifySigners(utf8(signature), utf8(manifest))
  if (!signed.ok) return invalid(`This part cannot be trusted: ${signed.error.detail}.`)
  const signers: readonly string[] = signed.value
  if (allowUntrusted) return ok(signers)
  const trusted = await keys.trusted()
  if (!trusted.ok) return trusted
  const isTrusted = signers.some((key) => trusted.value.includes(key))
  return isTrusted ? ok(signers) : err(untrustedError(signers, trusted.value))
}

async function skipVerification(): Promise<Signers> {
  return ok([])
}

function untrustedError(signers: readonly string[], trusted: readonly string[]): AdminRefusal {
  const [signer] = signers
  const signedBy = signer === undefined ? 'not signed' : `signed by ${signers.join(' and ')}`
  const detail = `The bundle part is ${signedBy}. Keys that this server trusts: ${trusted.join(', ') || 'none'}.`
  const remedy =
    signer === undefined
      ? 'Export the bundle again on the connected server: ' +
        'aether mirror export --for <site> --again -o <directory>'
      : 'Run aether mirror key on the server that exported the bundle. If it prints the same key as this message, run on the importing server: ' +
        `aether mirror trust ${shellWord(signer)}`
  const next = `${remedy} (or import this part anyway with --allow-untrusted)`
  return { status: 403, title: 'Not signed by a trusted key', kind: 'untrusted', detail, next }
}

function invalid(detail: string): Result<never, AdminRefusal> {
  return err({ kind: 'invalid', detail })
}
