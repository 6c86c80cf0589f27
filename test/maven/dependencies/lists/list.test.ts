import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseArtifactList } from '../../../../src/maven/dependencies/lists/list.ts'
import { artifactPath, checkPath } from '../../../../src/maven/index.ts'

const LIB = { groupId: 'org.lib', artifactId: 'lib', version: '1.0' }

test.each([
  ['coordinates', '\uFEFF# ours\r\norg.lib:lib:1.0\r\n\r\norg.lib:lib:1.0\r\n', [LIB]],
  ['a type', 'org.lib:lib:war:1.0', [{ ...LIB, extension: 'war' }]],
  [
    'a gradle.lockfile',
    '# This is a Gradle generated file\norg.lib:lib:1.0=compileClasspath,runtimeClasspath\nempty=annotationProcessor\n',
    [LIB],
  ],
  [
    'the output of mvn dependency:list',
    '[INFO] Scanning for projects...\n[INFO] The following files have been resolved:\n[INFO]    org.lib:lib:jar:1.0:compile -- module org.lib (auto)\n[INFO]    org.lib:lib:jar:tests:1.0:test\n[INFO] Total time:  1.2 s\n',
    [
      { ...LIB, extension: 'jar' },
      { ...LIB, extension: 'jar', classifier: 'tests' },
    ],
  ],
  [
    'an SBOM in JSON',
    '{"components":[{"purl":"pkg:maven/org.lib/lib@1.0?type=jar"},{"purl":"pkg:npm/left@1"}]}',
    [{ ...LIB, extension: 'jar' }],
  ],
  [
    'an SBOM in XML',
    '<purl>pkg:maven/org.lib/lib@1.0%2Bb?classifier=x&amp;type=zip</purl>',
    [{ ...LIB, version: '1.0+b', classifier: 'x', extension: 'zip' }],
  ],
])('reads %s', (_, text, wanted) => {
  expect(parseArtifactList(text)).toEqual({ ok: true, value: wanted })
})

const JAR = { ...LIB, extension: 'jar' }
const APP = { groupId: 'com.acme', artifactId: 'app', version: '1-SNAPSHOT' }
const OWN = { ...APP, extension: 'jar', isOptional: true }
const POM_ONLY = { ...LIB, extension: 'pom', isOptional: true }
const HEADING = '\nThe following files have been resolved:\n'
const [PURL, OWN_PURL] = ['pkg:maven/org.lib/lib@1.0', 'pkg:maven/com.acme/app@1-SNAPSHOT']
const ROOT_PURL = 'pkg:maven/com.acme/all@1-SNAPSHOT?type=pom'
const spdxPackage = (SPDXID, referenceLocator) => ({ SPDXID, externalRefs: [{ referenceLocator }] })

test.each([
  ['-DoutputFile', `${HEADING}   none\n${HEADING}   org.lib:lib:jar:1.0:compile\n`, [JAR]],
  [
    'absolute file names',
    `${HEADING}   org.lib:lib:jar:1.0:compile:/a b/lib.jar (optional) -- module lib [auto]
      org.lib:lib:jar:1.0:runtime:C:\\Users\\Jo Doe\\lib.jar\n   org.lib:lib:maven-plugin:1.0:/a.jar`,
    [JAR],
  ],
  [
    'warnings, downloads and the chatter of the JVM',
    `WARNING: A restricted method was called\n[WARNING] a:b:jar:1 is odd\n[WARNING] a:b:jar:1
      Downloading from central: http://127.0.0.1:8080/a\nProgress (1): 2 kB\r[INFO] 12:30:45
      [INFO] Finished at: 2024-01-02T03:04:05Z\n[INFO]    org.lib:lib:jar:1.0:compile`,
    [JAR],
  ],
  [
    'colours',
    '\x1b[0m[\x1b[1;34mINFO\x1b[m]    org.lib:lib:jar:1.0:compile\x1b[36m -- module lib\x1b[m',
    [JAR],
  ],
  ['the times of GitHub', '2024-01-02T03:04:05.1Z [INFO]    org.lib:lib:jar:1.0:test', [JAR]],
  ['the times of Jenkins', '[2024-01-02T03:04:05.1Z] [INFO]    org.lib:lib:jar:1.0:test', [JAR]],
  ['times and threads', '03:04:05,678 [main] [INFO]    org.lib:lib:jar:1.0:test', [JAR]],
  [
    'types that are no extensions',
    'org.lib:lib:test-jar:tests:1.0:test\norg.lib:lib:ejb-client:1.0\norg.lib:lib:bundle:1.0',
    [{ ...JAR, classifier: 'tests' }, { ...JAR, classifier: 'client' }, JAR],
  ],
  ['a system dependency', 'org.lib:lib:jar:1.0:system', [{ ...JAR, isOptional: true }]],
  [
    'the warning of a relocation',
    '[WARNING] The artifact org.lib:lib:jar:1.0 has been relocated to org.new:lib:jar:1.0',
    [POM_ONLY],
  ],
  [
    'the modules of a build',
    `[INFO] -----< com.acme:web >-----\n[INFO] Building The Web 1-SNAPSHOT     [3/3]
      [INFO]    com.acme:app:jar:1-SNAPSHOT:compile\n[INFO]    com.acme:app:jar:0.9:test`,
    [OWN, { ...APP, version: '0.9', extension: 'jar' }],
  ],
  [
    "Maven's tree",
    `com.acme:app:jar:1-SNAPSHOT\n+- org.lib:lib:jar:2.0:compile (version managed from 1.5)
|  \\- (org.lib:lib:jar:1.0:compile - omitted for conflict with 2.0)`,
    [OWN, { ...JAR, version: '2.0' }, POM_ONLY],
  ],
  [
    "Gradle's tree",
    `> Task :app:dependencies\nruntimeClasspath - Runtime classpath of source set 'main'.
+--- a:included:1 -> project :included
+--- project :core\n|    \\--- org.lib:lib:0.9 -> 1.0 (*)\n+--- org.lib:lib -> 1.0
+--- org.lib:lib:{strictly 1.0} -> 1.0\n+--- org.old:lib:1 -> org.lib:lib:1.0
+--- org.lib:lib:[1.0, 2.0) -> 1.0\n+--- a:constraint:1 (c)\n\\--- a:declared:1 (n)\n\nBUILD SUCCESSFUL in 1s`,
    [LIB],
  ],
  ['what a wiki makes of a list', '```\n\u00A0org.lib:lib:1.0\u00A0--\u00A0module\n```', [LIB]],
  ['comments behind coordinates', 'org.lib:lib:1.0   # for the reports', [LIB]],
  [
    'CycloneDX with its project, tools, ancestors and escapes',
    JSON.stringify({
      metadata: { component: { purl: ROOT_PURL }, tools: [{ purl: 'pkg:maven/a/tool@1' }] },
      components: [
        { purl: `${OWN_PURL}?type=jar`, pedigree: { ancestors: [{ purl: 'pkg:maven/a/old@1' }] } },
        { purl: `${PURL}?classifier=tests&type=test-jar` },
      ],
      dependencies: [{ ref: ROOT_PURL }],
    })
      .replaceAll('&', '\\u0026')
      .replaceAll('/', '\\/'),
    [OWN, { ...JAR, classifier: 'tests' }],
  ],
  [
    'CycloneDX in XML with its project',
    `<bom><metadata><component bom-ref="${ROOT_PURL}"/></metadata><components>
      <component><purl>${OWN_PURL}?type=jar</purl></component><component><purl>${PURL}</purl>
      </component></components><dependencies><dependency ref="${ROOT_PURL}"/></dependencies></bom>`,
    [OWN, LIB],
  ],
  [
    'CycloneDX of Gradle',
    JSON.stringify({ components: [{ purl: `${OWN_PURL}?project_path=%3Aapp` }] }),
    [{ ...APP, isOptional: true }],
  ],
  [
    'SPDX with its project',
    JSON.stringify({
      packages: [spdxPackage('app', OWN_PURL), spdxPackage('lib', PURL)],
      relationships: [{ relationshipType: 'DESCRIBES', relatedSpdxElement: 'app' }],
    }),
    [{ ...APP, isOptional: true }, LIB],
  ],
  [
    'SPDX in tags and values',
    `Relationship: SPDXRef-DOCUMENT DESCRIBES SPDXRef-app
PackageName: app\nSPDXID: SPDXRef-app\nExternalRef: PACKAGE-MANAGER purl ${OWN_PURL}
PackageName: lib\nSPDXID: SPDXRef-lib\nExternalRef: PACKAGE-MANAGER purl ${PURL}`,
    [{ ...APP, isOptional: true }, LIB],
  ],
])('reads %s as the tools write it', (_, text, wanted) => {
  expect(parseArtifactList(text, { isForTransfer: true })).toEqual({ ok: true, value: wanted })
  expect(parseArtifactList(text)).toEqual({ ok: true, value: wanted })
})

test('says which package URLs name no file', () => {
  const notices = []
  const purls = ['pkg:maven/a/b', 'pkg:maven/a/b@..%2F..%2Fc', PURL]
  const read = parseArtifactList(purls.join('\n'), { notice: (line) => notices.push(line) })
  expect(read).toEqual({ ok: true, value: [LIB] })
  expect(notices).toEqual(purls.slice(0, 2).map((purl) => expect.stringContaining(purl)))
})

test.each([
  ['[INFO]    org.lib:lib:jar:1.0:compile\n[INFO] BUILD FAILURE', 'may be incomplete'],
  [`{"components":[{"purl":"${PURL}"`, 'not valid JSON'],
])('refuses a list that has not come to its end: %j', (text, why) => {
  expect(parseArtifactList(text)).toMatchObject({ error: { detail: expect.stringContaining(why) } })
})

test('any mix of what lists are made of gives artifacts or a refusal', async () => {
  const words = ['[INFO] ', '+- ', 'a', '1', ':', '@', '/', '..', ' -> ', '\n', '{', '<', PURL, '%']
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...words), { maxLength: 20 }), (pieces) => {
      const read = parseArtifactList(pieces.join(''))
      for (const wanted of read.ok ? read.value : []) {
        expect(checkPath(artifactPath({ extension: 'jar', ...wanted })).ok).toBe(true)
      }
    }),
  )
})

test('names the line that it cannot read', () => {
  expect(parseArtifactList('org.lib:lib:1.0\nnonsense')).toMatchObject({
    ok: false,
    error: { detail: expect.stringContaining('line 2: "nonsense"') },
  })
})

test.each([
  [
    'gradle.lockfile',
    `# Generated
    org.lib:lib:1.0=compileClasspath,runtimeClasspath
    org.lib:lib:2.0=testRuntimeClasspath
    org.lombok:lombok:1=annotationProcessor,compileClasspath
    empty=`,
  ],
  [
    'gradle dependencies',
    `compileClasspath - Compile classpath for source set 'main'.
    \\--- org.lombok:lombok:1

    runtimeClasspath - Runtime classpath of source set 'main'.
    +--- project :core
    \\--- org.lib:lib:0.9 -> 1.0

    testRuntimeClasspath - Runtime classpath of source set 'test'.
    \\--- org.lib:lib:2.0`,
  ],
  [
    'mvn dependency:list',
    `The following files have been resolved:
    org.lib:lib:jar:1.0:runtime -- module lib
    org.junit:junit:jar:5:test
    org.servlet:api:jar:tests:6:provided:/m2/api.jar`,
  ],
  [
    'CycloneDX as JSON',
    JSON.stringify({
      components: [
        { purl: 'pkg:maven/org.lib/lib@1.0', scope: 'required' },
        { purl: 'pkg:maven/org.lombok/lombok@1', scope: 'excluded' },
        {
          purl: 'pkg:maven/org.junit/junit@5',
          properties: [{ name: 'cdx:maven:package:test', value: 'true' }],
        },
      ],
    }),
  ],
  [
    'CycloneDX as XML',
    `<bom><components><component><purl>pkg:maven/org.lib/lib@1.0</purl></component>
    <component type="library"><scope>excluded</scope><purl>pkg:maven/org.a/b@1</purl></component>
    </components></bom>`,
  ],
])('finds the runtime class path in %s', (_, text) => {
  expect(parseArtifactList(text, { isRuntimeOnly: true }).value).toMatchObject([LIB])
})

test.each([
  ' (REJECTED)',
  '(no)',
  ' approved',
  ' -- no',
  ',yes',
  ',#N/A,REJECTED',
  '=runtimeClasspath,REJECTED',
  ':/m2/lib.jar (REJECTED n/a)',
  ';;no',
  '\tno',
  '=no',
  ' FAILED',
  ' -> no',
  ' (optional) no',
])('refuses the remark %j with its line', (remark) => {
  for (const start of [
    '# list\n\norg.lib:lib:1.0',
    '\n\norg.lib:lib',
    `${HEADING}org.lib:lib:jar:1:test`,
  ]) {
    const { error } = parseArtifactList(start + remark, { isForTransfer: true })
    expect(error.detail).toMatch(/^line 3: ".+" follows org.lib:lib\S* Delete the line/)
  }
})

const LONG_COMMENT = '# Artifacts that builds could not download, without blocked versions,'

test.each([
  `"${LONG_COMMENT}",,\r\n"org.lib:lib:1.0","",\r\n,,`,
  'sep=;\norg.lib:lib:1.0;;"# fine; see ""ticket"""',
  'org.lib:lib:1.0\t\t',
  `${LONG_COMMENT}\nand without groupIds\norg.lib:lib:1.0`,
  `${LONG_COMMENT}\norg.lib:lib:1.0 ${LONG_COMMENT}\nsays Kim`,
  '#\norg.lib:lib:1.0',
])('reads a list from a spreadsheet or a mail: %j', (text) => {
  expect(parseArtifactList(text, { isForTransfer: true })).toEqual({ ok: true, value: [LIB] })
})

test('refuses a remark that mail has moved to the next line, and repeats no long line', () => {
  expect(parseArtifactList(`#\norg.lib:${'long'.repeat(20)}:1`, { isForTransfer: true }).ok).toBe(
    false,
  )
  expect(parseArtifactList(`org.lib:${'long'.repeat(20)}:1\n(REJECTED)`).ok).toBe(false)
  expect(parseArtifactList('x'.repeat(1e6)).error.detail).toBe(
    'line 1: it is too long for coordinates',
  )
})
