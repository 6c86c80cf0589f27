import { ok, type Result } from '../../../base/result.ts'
import { type LineOptions, parseLines } from './line-list.ts'
import { parseSbom } from './sbom-list.ts'
import type { ListRefusal, Project, TransferList, Wanted } from './wanted.ts'

type ListContext = LineOptions & {
  /** Projects that the list may belong to, in case the list does not name them. */
  readonly projects?: readonly Project[]
  /** Called for each skipped entry. */
  readonly notice?: (line: string) => void
}

/** ANSI escape sequences for coloured output. */
const COLOUR = /(?!\s)\p{Cc}\[[\d;?]*[A-Za-z]/gu

/**
 * Parses a list of artifacts: an SBOM, a `gradle.lockfile`, the output of `mvn dependency:list`,
 * `mvn dependency:tree` or `gradle dependencies`, or one set of coordinates per line.
 */
export function parseArtifactList(
  input: string,
  context: ListContext = {},
): Result<readonly Wanted[], ListRefusal> {
  const list = parseList(input, context)
  return list.ok ? ok(list.value.entries) : list
}

/** Parses a list for `aether mirror fetch`, with the marks of `aether mirror wanted`. */
export function parseTransferList(
  input: string,
  context: ListContext = {},
): Result<TransferList, ListRefusal> {
  return parseList(input, { ...context, isForTransfer: true })
}

function parseList(
  input: string,
  { projects = [], notice = () => {}, ...options }: ListContext,
): Result<TransferList, ListRefusal> {
  // Lists pasted from a wiki or chat may contain non-breaking spaces, code fences and comments.
  const text = input
    .replace(COLOUR, '')
    .replaceAll('\uFEFF', '')
    .replaceAll('\u00A0', ' ')
    .replace(/^(?:```|\/\/).*$/gm, '')
  const listing = isSbom(text)
    ? parseSbom(text, notice, options.isRuntimeOnly === true)
    : parseLines(text, options)
  if (!listing.ok) return listing
  const ownProjects = [...projects, ...listing.value.projects]
  const wanted = listing.value.wanted.map((each): Wanted => {
    return ownProjects.some((project) => isModuleOf(project, each))
      ? { ...each, isOptional: true }
      : each
  })
  const distinct = new Map(wanted.map((each) => [JSON.stringify(each), each]))
  const { marks = { kind: undefined, under: [], uses: [] } } = listing.value
  return ok({ ...marks, entries: [...distinct.values()] })
}

function isSbom(text: string): boolean {
  const isJsonOrXml = /^\s*[{<]/.test(text)
  if (isJsonOrXml) return true
  const isMavenLog = text.includes('[INFO]')
  return !isMavenLog && text.includes('pkg:maven/')
}

/**
 * Reports whether an artifact appears to be a module of the project: it has the same version and a
 * related groupId. Lists show modules like any other dependency.
 */
export function isModuleOf(project: Project, { groupId, version }: Project): boolean {
  const projectPrefix = `${project.groupId}.`
  const prefix = `${groupId}.`
  const isRelatedGroup = projectPrefix.startsWith(prefix) || prefix.startsWith(projectPrefix)
  return version === project.version && isRelatedGroup
}
