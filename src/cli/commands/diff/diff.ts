import { resolve } from 'node:path'
import {
  type Comparison,
  compareJar,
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
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeLocalJar } from './local-archive.ts'
import { EXAMPLE, type Operands, parseOperands } from './operands.ts'
import { buildPatch } from './patch.ts'
import { describeComparison } from './report.ts'

export type DiffFlags = {
  readonly all?: true
  readonly patch?: true
  readonly failOn?: 'breaking' | 'dependents'
}

type Compared = { readonly comparison: Comparison; readonly localSources?: Archive | undefined }

/** Entries of each list without `--all`, so that the verdict does not scroll far away. */
const ROWS_MAX = 20

/** Runs `aether diff`. */
export async function diff(
  first: string,
  second: string | undefined,
  flags: DiffFlags,
  session: Session,
): CommandOutcome {
  const operands = parseOperands(first, second)
  if (!operands.ok) return operands
  const compared = await requestComparison(operands.value, session)
  if (!compared.ok) return compared
  const { comparison, localSources } = compared.value
  const patch = flags.patch ? await buildPatch(comparison, localSources, session) : ok(undefined)
  if (!patch.ok) return patch
  const failure = findFailure(comparison, flags)
  const sections = [
    describeComparison(comparison, flags.all ? Infinity : ROWS_MAX),
    patch.value,
    failure && `Failed: ${failure}.`,
  ]
  return ok({
    data: { ...comparison, patch: patch.value, failure },
    text: sections.filter(Boolean).join('\n\n'),
    exitCode: failure === undefined ? 0 : 1,
  })
}

async function requestComparison(
  { artifact, local, ...versions }: Operands,
  session: Session,
): Promise<Result<Compared, Failure>> {
  const request = { ...versions, repository: session.repository }
  if (local === undefined) {
    if (artifact === undefined) return err(badUsage('no group:artifact was specified', EXAMPLE))
    const compared = await callAdmin(session, ARTIFACT_REPO, compareReleases, {
      ...request,
      artifact,
    })
    return compared.ok ? ok({ comparison: compared.value }) : compared
  }
  const jar = await describeLocalJar(resolve(session.environment.cwd, local.path))
  if (!jar.ok) return jar
  const { inventory, isMultiRelease, lines, sources } = jar.value
  const name = artifact ?? (inventory.pom && libraryOf(inventory.pom.artifact))
  if (name === undefined) {
    const next = `Specify it: aether diff <group:artifact> ${shellWord(local.path)}`
    return err(badUsage(`${local.path} contains no POM that names its artifact`, next))
  }
  const head: LocalJarHead = {
    request: { ...request, artifact: name },
    side: local.side,
    inventory,
    isMultiRelease,
  }
  const body = utf8([head, ...lines].map((line) => JSON.stringify(line)).join('\n'))
  const compared = await callAdmin(session, ARTIFACT_REPO, compareJar, {}, body)
  return compared.ok ? ok({ comparison: compared.value, localSources: sources }) : compared
}

function findFailure({ api, dependents }: Comparison, { failOn }: DiffFlags): string | undefined {
  if (failOn === undefined) return undefined
  if (api === undefined) return 'the classes were not checked'
  if (dependents?.releases.some(({ status }) => status === 'affected'))
    return 'a dependent would break'
  if (failOn === 'dependents') {
    if (dependents === undefined) return 'dependents are checked only for hosted libraries'
    return dependents.isComplete ? undefined : 'not all dependents were checked'
  }
  if (api.totalBreaking > 0) return 'there are breaking changes'
  return api.totalUncertain > 0 ? 'some changes could not be checked' : undefined
}
