import * as fc from 'fast-check'
import { artifactPath } from '../../src/maven/model/coordinates.ts'
import type { FileFact } from '../../src/maven/model/file-fact.ts'
import { parseLayout } from '../../src/maven/model/layout.ts'
import { baseVersionOf } from '../../src/maven/model/version.ts'

export const APP = { groupId: 'g', artifactId: 'a' }
export const T0 = Date.UTC(2024, 0, 2, 3, 4, 5, 678)

/** The fact of a file of `APP` with the name `a-<rest>`. */
export function fact(rest: string, more: Partial<FileFact> = {}): FileFact {
  const [version = ''] = /^.*?(?=-sources|-linux|\.(?![0-9])|$)/.exec(rest) ?? []
  return factOf(`g/a/${baseVersionOf(version)}/a-${rest}`, more)
}

function factOf(path: string, more: Partial<FileFact>): FileFact {
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact') throw new Error(`${path} is no artifact`)
  const { baseVersion, fileVersion, snapshot, coordinates } = layout
  const { classifier, extension } = coordinates
  const timeMs = T0
  const quarantined = false
  return {
    path,
    baseVersion,
    fileVersion,
    snapshot,
    classifier,
    extension,
    timeMs,
    quarantined,
    ...more,
  }
}

export function release(version: string, timeMs = T0): FileFact[] {
  return [fact(`${version}.jar`, { timeMs }), fact(`${version}.pom`, { timeMs, packaging: 'jar' })]
}

/** Few enough that files of one version and of one build meet. */
export const anyFactVersion = fc.constantFrom(
  ...['1', '1.0', '2-rc1', '2', '1-SNAPSHOT', '1-20240102.030405-6', '1-20240102.030405-06'],
  ...['1-20240102.030405-10', '1-20240103.000000-2', '2-20240103.000000-2'],
)
const anyFact: fc.Arbitrary<FileFact> = fc
  .record({
    version: anyFactVersion,
    classifier: fc.constantFrom(undefined, undefined, 'sources'),
    extension: fc.constantFrom('jar', 'pom', 'jar.asc'),
    timeMs: fc.integer({ min: T0, max: T0 + 9_999 }),
    packaging: fc.constantFrom('pom', 'jar', undefined),
    quarantined: fc.boolean(),
    assigned: fc.boolean(),
  })
  .map(({ version, classifier, extension, ...more }) => {
    const coordinates = { ...APP, version, extension, ...(classifier && { classifier }) }
    return factOf(artifactPath(coordinates), more)
  })
export const anyFacts = fc.uniqueArray(anyFact, { selector: ({ path }) => path, maxLength: 12 })
