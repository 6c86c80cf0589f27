import * as z from 'zod/mini'
import { concat } from '../base/bytes.ts'
import { err, ok, type Result } from '../base/result.ts'
import { maySomewhere, type Principal } from '../slice/index.ts'
import { forbidden, type Refusal, refusal } from './model/refusal.ts'
import { findWritable } from './policy/access/writable.ts'
import type { Repositories } from './repositories/repository.ts'
import { PUBLIC } from './repositories/repository.ts'
import type { ArtifactService } from './service.ts'
import { clientActor } from './write/entry-points.ts'

/**
 * Size limit of a resolved file, so that the response with its base64 encoding and JSON stays
 * within the 4 MiB that a call may carry.
 */
const CONTENT_BYTES_MAX = 3_000_000

const ReadInput = z.strictObject({ artifact: z.string(), repository: z.optional(z.string()) })
const DeployInput = z.strictObject({
  artifact: z.string(),
  repository: z.string(),
  content: z.string().check(z.regex(/^[A-Za-z0-9+/]*={0,2}$/, 'must be base64')),
})

/**
 * The repository's JSON interface, for slices and administrators that call the service by name.
 * Calls run with the permissions of the caller's token.
 */
export class JsonService {
  readonly #service: ArtifactService
  readonly #repositories: Repositories

  constructor(service: ArtifactService, repositories: Repositories) {
    this.#service = service
    this.#repositories = repositories
  }

  async call(method: string, input: unknown, caller: Principal): Promise<Result<unknown, Refusal>> {
    switch (method) {
      case 'exists':
        return this.#read(input, caller, ({ repository = PUBLIC, artifact }) =>
          this.#service.exists(repository, artifact, caller),
        )
      case 'versions':
        return this.#read(input, caller, ({ repository = PUBLIC, artifact }) =>
          this.#listVersions(repository, artifact, caller),
        )
      case 'resolve':
        return this.#read(input, caller, ({ repository = PUBLIC, artifact }) =>
          this.#resolve(repository, artifact, caller),
        )
      case 'deploy':
        return this.#deploy(input, caller)
      default:
        return err(refusal('not-found', UNKNOWN_METHOD))
    }
  }

  async #read(
    input: unknown,
    caller: Principal,
    read: (request: z.infer<typeof ReadInput>) => Awaitable<Result<unknown, Refusal>>,
  ): Promise<Result<unknown, Refusal>> {
    if (!maySomewhere(caller, 'read')) return err(forbidden())
    const request = ReadInput.safeParse(input)
    return request.success ? read(request.data) : err(invalid(request.error))
  }

  #listVersions(
    repository: string,
    artifact: string,
    caller: Principal,
  ): Awaitable<Result<unknown, Refusal>> {
    const [groupId = '', artifactId, ...rest] = artifact.split(':')
    if (artifactId === undefined || rest.length > 0 || artifact.includes('/')) {
      return err(refusal('invalid', `'${artifact}' is not 'groupId:artifactId'.`))
    }
    return this.#service.versions(repository, groupId, artifactId, caller, 'stored')
  }

  async #resolve(
    repository: string,
    artifact: string,
    caller: Principal,
  ): Promise<Result<unknown, Refusal>> {
    const resolved = await this.#service.resolve(repository, artifact, caller)
    if (!resolved.ok) return resolved
    const { sizeBytes, sha256, bytes } = resolved.value
    if (sizeBytes > CONTENT_BYTES_MAX) {
      const detail =
        `${artifact} is too large for a service call (${sizeBytes} bytes): ` +
        `download it from /repository/${repository}/.`
      return err(refusal('too-large', detail))
    }
    const pieces: Uint8Array[] = []
    for await (const piece of bytes) pieces.push(piece.slice())
    return ok({ sizeBytes, sha256, content: concat(pieces).toBase64() })
  }

  async #deploy(input: unknown, caller: Principal): Promise<Result<unknown, Refusal>> {
    if (!maySomewhere(caller, 'deploy')) return err(forbidden())
    const parsed = DeployInput.safeParse(input)
    if (!parsed.success) return err(invalid(parsed.error))
    const { repository, artifact, content } = parsed.data
    const allowed = findWritable(this.#repositories, caller, repository, 'deploy')
    if (!allowed.ok) return allowed
    const actor = clientActor('deploy', caller, 'call')
    return this.#service.deploy(repository, artifact, decodeAsStream(content), actor)
  }
}

type Awaitable<T> = T | Promise<T>

const UNKNOWN_METHOD =
  'there is no such method; artifact-repo supports deploy, resolve, versions, exists'

async function* decodeAsStream(base64: string): AsyncGenerator<Uint8Array> {
  yield Uint8Array.fromBase64(base64)
}

function invalid({ issues }: z.core.$ZodError): Refusal {
  const text = issues.map(({ path, message }) =>
    [path.join('.'), message].filter(Boolean).join(': '),
  )
  return refusal('invalid', text.join('; '))
}
