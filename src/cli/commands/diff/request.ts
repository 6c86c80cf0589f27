/** Asks the server for the comparisons. */
import { resolve } from 'node:path'
import {
  type CompareRequest,
  type Comparison,
  compareJar,
  compareJars,
  compareReleases,
  type LocalJarHead,
} from '../../../api-types/compare.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import type { Archive } from '../../../maven/index.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { Session } from '../../session/session.ts'
import { describeLocalJar } from './local-archive.ts'
import type { LocalOperand, Operands } from './operands.ts'

export type RequestFlags = Pick<CompareRequest, 'fromUsed' | 'ignore' | 'only'> & {
  readonly allowFirst?: true
}

type Compared = {
  readonly comparisons: readonly Comparison[]
  /** The artifacts that have no release yet. */
  readonly first: readonly string[]
  /** The sources next to each local jar, by artifact. */
  readonly localSources?: ReadonlyMap<string, Archive | undefined>
}

const FIRST_RELEASE_HINT = 'If this is its first release, add --allow-first.'

export async function requestComparisons(
  operands: Operands,
  { fromUsed, ignore, only, allowFirst }: RequestFlags,
  session: Session,
): Promise<Result<Compared, Failure>> {
  const options = { fromUsed, ignore, only, repository: session.repository }
  const mayBeFirst =
    operands.kind !== 'stored' && operands.jars.some((it) => it.side === 'to' && !it.from)
  if (allowFirst && !mayBeFirst) {
    return err(badUsage('--allow-first applies only to a local jar without a version to compare'))
  }
  if (operands.kind === 'stored') {
    const request = { ...operands.request, ...options }
    const compared = await callAdmin(session, ARTIFACT_REPO, compareReleases, request)
    return compared.ok ? ok({ comparisons: [compared.value], first: [] }) : compared
  }
  const described = await describeJars(operands.jars, { ...options, allowFirst }, session)
  if (!described.ok) return described
  const { body, localSources } = described.value
  // The method for several jars puts the artifact's name before its messages.
  const compared =
    localSources.size > 1 || allowFirst
      ? await callAdmin(session, ARTIFACT_REPO, compareJars, {}, body)
      : await requestOne(body, session)
  if (compared.ok) return ok({ ...compared.value, localSources })
  const needsHint = mayBeFirst && !allowFirst && compared.error.cause === 'not-found'
  return needsHint ? err({ ...compared.error, next: FIRST_RELEASE_HINT }) : compared
}

async function requestOne(body: Uint8Array, session: Session): Promise<Result<Compared, Failure>> {
  const compared = await callAdmin(session, ARTIFACT_REPO, compareJar, {}, body)
  return compared.ok ? ok({ comparisons: [compared.value], first: [] }) : compared
}

async function describeJars(
  jars: readonly LocalOperand[],
  { allowFirst, ...options }: Omit<CompareRequest, 'artifact'> & Pick<LocalJarHead, 'allowFirst'>,
  session: Session,
) {
  const localSources = new Map<string, Archive | undefined>()
  const texts: string[] = []
  for (const { path, side, from, to, artifact: named } of jars) {
    const jar = await describeLocalJar(resolve(session.environment.cwd, path))
    if (!jar.ok) return jar
    const { inventory, isMultiRelease, lines, sources } = jar.value
    const artifact = named ?? (inventory.pom && libraryOf(inventory.pom.artifact))
    if (artifact === undefined) {
      const next = `Specify it: aether diff <group:artifact> ${shellWord(path)}`
      return err(badUsage(`${path} contains no POM that names its artifact`, next))
    }
    if (localSources.has(artifact)) {
      const message = `${path} is a second jar of ${artifact}, but only one side can be a local jar`
      return err(badUsage(message, 'Specify one jar for each artifact.'))
    }
    localSources.set(artifact, sources)
    const request = { ...options, artifact, from, to }
    const head: LocalJarHead = { request, side, inventory, isMultiRelease, allowFirst }
    for (const line of [head, ...lines]) texts.push(JSON.stringify(line))
  }
  return ok({ body: utf8(texts.join('\n')), localSources })
}
