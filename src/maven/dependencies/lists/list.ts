import { ok, type Result } from '../../../base/result.ts'
import { parseLines } from './line-list.ts'
import { parseSbom } from './sbom-list.ts'
import type { ListRefusal, Project, Wanted } from './wanted.ts'

type ListContext = {
  /** Projects that the list may be of, if it does not say so itself. */
  readonly projects?: readonly Project[]
  /** Called for each entry that is left out. */
  readonly notice?: (line: string) => void
  /** Leaves out what the list marks as needed only to compile or to test. */
  readonly isRuntimeOnly?: boolean
}

/** The control sequences with which tools colour their output. */
const COLOUR = /(?!\s)\p{Cc}\[[\d;?]*[A-Za-z]/gu

/**
 * The artifacts that a text names: an SBOM, a `gradle.lockfile`, what `mvn dependency:list`,
 * `dependency:tree` or `gradle dependencies` print, or coordinates, one a line.
 */
export function parseArtifactList(
  given: string,
  { projects = [], notice = () => {}, isRuntimeOnly = false }: ListContext = {},
): Result<readonly Wanted[], ListRefusal> {
  // Lists that were pasted from a wiki or a chat come with its spaces, fences and comments.
  const text = given
    .replace(COLOUR, '')
    .replaceAll('\uFEFF', '')
    .replaceAll('\u00A0', ' ')
    .replace(/^(?:```|\/\/).*$/gm, '')
  const isSbom = /^\s*[{<]/.test(text) || (text.includes('pkg:maven/') && !text.includes('[INFO]'))
  const listing = isSbom ? parseSbom(text, notice, isRuntimeOnly) : parseLines(text, isRuntimeOnly)
  if (!listing.ok) return listing
  const own = [...projects, ...listing.value.projects]
  const wanted = listing.value.wanted.map((each): Wanted => {
    return own.some((project) => isModuleOf(project, each)) ? { ...each, isOptional: true } : each
  })
  return ok([...new Map(wanted.map((each) => [JSON.stringify(each), each])).values()])
}

/** Lists name the other modules of a project like any dependency. They share its version. */
export function isModuleOf(project: Project, { groupId, version }: Project): boolean {
  const [one, other] = [`${project.groupId}.`, `${groupId}.`]
  return version === project.version && (one.startsWith(other) || other.startsWith(one))
}
