/**
 * `npm run bench -- rules`: the time that Maven's rules take for large and for hostile
 * inputs. The limits are about ten times what a slow machine needs, so only a worse order of growth
 * exceeds them. Exit code 1 when one is exceeded.
 */
import { utf8 } from '../../../src/base/bytes.ts'
import { parseChecksumFile } from '../../../src/maven/model/checksum.ts'
import { renderMetadata } from '../../../src/maven/model/metadata/metadata-xml.ts'
import { parseRequestUrl } from '../../../src/maven/model/path.ts'
import { parsePom } from '../../../src/maven/model/pom.ts'
import { sortVersions } from '../../../src/maven/model/version.ts'
import { parseXml } from '../../../src/maven/model/xml.ts'
import * as large from '../../maven/large-inputs.ts'

const PLUGIN = '/repository/releases/org/apache/maven/plugins/maven-compiler-plugin'

const versions = large.versions(50_000)
const prereleases = large.prereleases(1_000)
const pom = utf8(large.platformPom())
const documents = large.hostileXml().map(utf8)

measure('parse 20,000 request paths', 200, () => {
  for (let i = 0; i < 20_000; i++)
    parseRequestUrl(`${PLUGIN}/3.${i}/maven-compiler-plugin-3.${i}.pom`)
})
measure('sort 1,000 versions', 20, () => sortVersions(prereleases))
measure('render metadata of 50,000 versions', 60, () =>
  renderMetadata({ versions, snapshotVersions: [], plugins: [] }),
)
measure('parse a POM of 20,000 dependencies', 1_000, () => parsePom(pom))
measure('refuse hostile checksum files', 500, () => {
  for (const text of large.HOSTILE_CHECKSUMS) parseChecksumFile(text, 'sha512')
})
measure('parse hostile XML documents of 1 MiB', 5_000, () => {
  for (const bytes of documents) parseXml(bytes, { root: 'a', bytesMax: 1_024 * 1_024 })
})

/** Prints the median of five runs. */
function measure(name: string, limitMs: number, work: () => unknown): void {
  const runsMs = Array.from({ length: 5 }, () => {
    const startMs = performance.now()
    work()
    return performance.now() - startMs
  })
  const medianMs = runsMs.toSorted((a, b) => a - b)[2]!
  const verdict = medianMs < limitMs ? 'limit' : 'EXCEEDS'
  console.log(`${name.padEnd(40)} ${medianMs.toFixed(1).padStart(7)} ms, ${verdict} ${limitMs}`)
  if (medianMs >= limitMs) process.exitCode = 1
}
