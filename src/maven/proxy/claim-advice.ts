/**
 * Explains the 404 that a claim causes. Sharing a claim on the team's own library would allow
 * dependency confusion, so `claim share` is suggested only with signs of a third-party library.
 */
import { shareCommand } from '../../api-types/claims-text.ts'
import { text } from '../../base/bytes.ts'
import { ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type FileFact, isMainFile } from '../model/file-fact.ts'
import type { ArtifactPath, OtherPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { isSnapshot } from '../model/version.ts'
import { type EvidenceParts, hasCopies } from '../policy/claims/claim-evidence.ts'
import { type ClaimTarget, targetAt, withEnclosing } from '../policy/claims/claim-target.ts'
import type { Claims, FoundClaim } from '../policy/claims/claims.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import type { FactSource } from '../store/facts.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'

export type ClaimAdviceParts = EvidenceParts & {
  readonly facts: FactSource
  readonly claims: Claims
}

/** An upstream that is not queried for a file. */
export type ExcludedUpstream = {
  readonly proxy: ProxyRepository
  /** The reason, as a clause that can follow "because". */
  readonly reason: string
  /** A suggested fix for the user. Undefined if the reason is a setting of this proxy. */
  readonly remedy?: string | undefined
  /** The claim, if a claim is the reason. */
  readonly claim?: FoundClaim
}

/**
 * Limits up to which a groupId may consist of manually uploaded third-party jars. A groupId in
 * which the team develops soon has more artifacts or versions.
 */
const UPLOADED_ARTIFACTS_MAX = 10
const UPLOADED_VERSIONS_MAX = 3

/** Limit on the modules of a fork in one repository, since a 404 waits until all are examined. */
const FORK_MODULES_MAX = 200

/** Size limit of a POM generated for an uploaded jar, which has little more than coordinates. */
const GENERATED_POM_BYTES_MAX = 1_024
/** Content that shows that a POM belongs to a project, and was not generated for an upload. */
const PROJECT_POM_CONTENT =
  /<(?:parent|dependencies|build|properties|distributionManagement|scm|name)>|gradle-metadata/

/** A public version with an unusual suffix, such as `1.0-acme`. */
export const PATCHED_VERSION =
  /^[\d.]+[-.](?!(?:alpha|beta|m|rc|final|release|snapshot)(?![a-z]))[a-z]/i
const PLAIN_VERSION = /^[\d.]+$/

type Advice = { readonly reason?: string; readonly remedy: (proxy: string) => string }

/** Replaces the general explanation for the upstreams that a claim excludes. */
export async function withClaimAdvice(
  parts: ClaimAdviceParts,
  layout: ArtifactPath | OtherPath,
  excluded: readonly ExcludedUpstream[],
): Promise<readonly ExcludedUpstream[]> {
  const claim = excluded.find((each) => each.claim)?.claim
  if (claim === undefined || layout.kind !== 'artifact') return excluded
  if (claim.target.kind === 'organisation') return excluded
  const specific = await (claim.target.kind === 'group'
    ? adviceForSibling(parts, claim, layout)
    : adviceForClaimed(parts, claim.target, layout))
  const hasNoAdvice = specific.ok && specific.value === undefined
  const advice = hasNoAdvice ? await adviceForFork(parts, layout) : specific
  if (!advice.ok || advice.value === undefined) return excluded
  const { reason, remedy } = advice.value
  return excluded.map((each) =>
    each.claim ? { ...each, reason: reason ?? each.reason, remedy: remedy(each.proxy.name) } : each,
  )
}

/** Returns the remedy that is safe to suggest for every claim. */
export function generalRemedy({ kind, name }: ClaimTarget): string {
  const deploy =
    kind === 'group' || kind === 'organisation'
      ? ''
      : 'If you need this version, deploy it to this server. '
  return `${deploy}To see the claim: aether claim list ${shellWord(name)}`
}

/** Returns specific advice, if there is any, for an artifact that is itself claimed. */
async function adviceForClaimed(
  parts: ClaimAdviceParts,
  target: ClaimTarget,
  { baseVersion, artifactDirectory }: ArtifactPath,
): Promise<Result<Advice | undefined, Refusal>> {
  const versions = await deployedVersions(parts, artifactDirectory)
  if (!versions.ok) return versions
  if (versions.value.includes(baseVersion)) return ok({ remedy: () => DEPLOY_THE_FILE })
  const isPatched =
    PLAIN_VERSION.test(baseVersion) &&
    versions.value.length > 0 &&
    versions.value.every((version) => PATCHED_VERSION.test(version))
  const mayBeThirdParty = isPatched ? ok(true) : await wasFetched(parts, target)
  if (!mayBeThirdParty.ok) return mayBeThirdParty
  if (!mayBeThirdParty.value) return ok(undefined)
  return ok({
    remedy: (proxy) =>
      `If it is a third-party library, an administrator can allow its upstream versions: ${shareCommand(target.name, proxy)}`,
  })
}

/**
 * Returns advice for a release whose groupId has only SNAPSHOTs here. That is the state after a
 * fork's first deploy, but also of a new project, so the advice has a warning.
 */
async function adviceForFork(
  parts: ClaimAdviceParts,
  { baseVersion, artifactDirectory }: ArtifactPath,
): Promise<Result<Advice | undefined, Refusal>> {
  if (isSnapshot(baseVersion)) return ok(undefined)
  const mayBeFork = await hasOnlySnapshots(parts, parentOf(artifactDirectory))
  if (!mayBeFork.ok) return mayBeFork
  if (!mayBeFork.value) return ok(undefined)
  const { name } = targetAt('artifact', artifactDirectory)
  return ok({
    remedy: (proxy) =>
      `This groupId has only SNAPSHOTs here. Never share your own library, since anyone could then publish its versions upstream. If this is a fork of someone else's library, an administrator can allow this one artifact: ${shareCommand(name, proxy)}`,
  })
}

async function hasOnlySnapshots(
  { repositories, tree, facts }: ClaimAdviceParts,
  groupDirectory: string,
): Promise<Result<boolean, Refusal>> {
  let hasSnapshot = false
  for (const { name: repository } of repositories.hosted()) {
    const names = await tree.directories(repository, groupDirectory, FORK_MODULES_MAX + 1)
    if (!names.ok) return names
    if (names.value.length > FORK_MODULES_MAX) return ok(false)
    for (const name of names.value) {
      const versions = await facts.versions(repository, `${groupDirectory}/${name}`)
      if (!versions.ok) return versions
      if (![...versions.value.keys()].every(isSnapshot)) return ok(false)
      hasSnapshot ||= versions.value.size > 0
    }
  }
  return ok(hasSnapshot)
}

export const DEPLOY_THE_FILE = 'If you need this file, deploy it to this server.'

/** Reports whether the artifact, or its groupId before the first deploy, came from an upstream. */
async function wasFetched(
  { store, repositories, claims }: ClaimAdviceParts,
  target: ClaimTarget,
): Promise<Result<boolean, Refusal>> {
  for (const { name: repository } of repositories.proxies()) {
    const has = await hasCopies(store, { repository, artifactDirectory: target.directory })
    if (!has.ok || has.value) return has
  }
  const found = await claims.find(withEnclosing(target))
  if (!found.ok) return found
  return ok(
    found.value.some((each) => each.target.kind === 'group' && each.entry.kind === 'foreign'),
  )
}

/** Returns specific advice, if there is any, for an artifact whose group is claimed. */
async function adviceForSibling(
  parts: ClaimAdviceParts,
  claim: FoundClaim,
  { baseVersion, artifactDirectory }: ArtifactPath,
): Promise<Result<Advice | undefined, Refusal>> {
  const upload = isSnapshot(baseVersion) ? ok(undefined) : await findUploadedJar(parts, claim)
  if (!upload.ok) return upload
  if (upload.value === undefined) return ok(undefined)
  const { name } = targetAt('artifact', artifactDirectory)
  return ok({
    reason: `the group ${claim.target.name} is claimed as your own, since ${upload.value} was uploaded to '${claim.entry.repository}'`,
    remedy: (proxy) =>
      `If that upload is a third party's, an administrator can allow this one library: ${shareCommand(name, proxy)}`,
  })
}

/**
 * Returns the `g:a:v` of a manually uploaded jar in a claimed groupId. Returns undefined if the
 * team evidently develops in that groupId.
 */
async function findUploadedJar(
  parts: ClaimAdviceParts,
  { target, entry }: FoundClaim,
): Promise<Result<string | undefined, Refusal>> {
  const { tree, facts } = parts
  const limit = UPLOADED_ARTIFACTS_MAX + 1
  const names = await tree.directories(entry.repository, target.directory, limit)
  if (!names.ok) return names
  if (names.value.length === limit) return ok(undefined)
  let upload: string | undefined
  for (const name of names.value) {
    const directory = `${target.directory}/${name}`
    const versions = await deployedVersions(parts, directory)
    if (!versions.ok) return versions
    if (versions.value.length > UPLOADED_VERSIONS_MAX || versions.value.some(isSnapshot)) {
      return ok(undefined)
    }
    const artifactFacts = await facts.of(entry.repository, directory)
    if (!artifactFacts.ok) return artifactFacts
    const key = { repository: entry.repository, artifactDirectory: directory }
    const mayBeProject = await mayHaveProjectPom(parts, key, artifactFacts.value.files)
    if (!mayBeProject.ok) return mayBeProject
    if (mayBeProject.value) return ok(undefined)
    const jar = artifactFacts.value.files.find(isMainFile)
    upload ??= jar && `${target.name}:${name}:${jar.baseVersion}`
  }
  return ok(upload)
}

/**
 * Reports whether an artifact has a POM that may come from a real project, instead of being
 * generated for an upload.
 */
async function mayHaveProjectPom(
  { store }: ClaimAdviceParts,
  { repository, artifactDirectory }: ArtifactKey,
  files: readonly FileFact[],
): Promise<Result<boolean, Refusal>> {
  const pom = files.find(({ extension }) => extension === 'pom')
  if (pom === undefined) return ok(false)
  const place = { partitionKey: partitionKeyOf(repository, artifactDirectory), path: pom.path }
  const stored = await store.file(place)
  if (!stored.ok) return stored
  if (stored.value === undefined) return ok(false)
  if (stored.value.record.sizeBytes > GENERATED_POM_BYTES_MAX) return ok(true)
  const source = await store.readSource(place, stored.value)
  const bytes = source.ok ? await readContent(store.blobs, source.value) : source
  // An unreadable POM counts as a project's, so that it neither replaces the 404 with another error
  // nor leads to the advice to share.
  return ok(!bytes.ok || PROJECT_POM_CONTENT.test(text(bytes.value)))
}

async function deployedVersions(
  { repositories, facts }: ClaimAdviceParts,
  artifactDirectory: string,
): Promise<Result<readonly string[], Refusal>> {
  const versions = new Set<string>()
  for (const { name } of repositories.hosted()) {
    const repositoryVersions = await facts.versions(name, artifactDirectory)
    if (!repositoryVersions.ok) return repositoryVersions
    for (const version of repositoryVersions.value.keys()) versions.add(version)
  }
  return ok([...versions])
}
