import { expect, test } from 'vitest'
import { explainFromLog, explainWithoutArtifact } from '../../src/safeguards/build-log/advice.ts'
import { readBuildLog } from '../../src/safeguards/build-log/read-log.ts'
import { buildLogs } from '../support/fixture/build-logs.ts'

const PUBLIC = 'https://repo.test/aether/repository/public'
const APP = { groupId: 'com.acme', artifactId: 'app' }
const GOAL =
  '[ERROR] Failed to execute goal on project shop: Could not resolve dependencies for project com.shop:shop:jar:2'

test.each([
  ['com.acme:app:1.0', { version: '1.0', path: undefined, isDeploy: false }],
  ['com.acme:app', { version: undefined }],
  [`${PUBLIC}/com/acme/app/1.0/app-1.0.jar.sha1`, { version: '1.0', repository: 'public' }],
  ['http://h/repository/stage-1a-in/public/com/acme/app/1/', { repository: 'public' }],
  [`${PUBLIC}/com/acme/app/1.0/`, { version: '1.0', host: 'repo.test' }],
  [`${PUBLIC}/com/acme/app/maven-metadata.xml`, { version: undefined }],
  [`${PUBLIC}/com/acme/app/1-SNAPSHOT/app-1-20260101.120000-3.pom`, { version: '1-SNAPSHOT' }],
  ['https://me:secret@repo.test/repository/a/com/acme/app/1/app-1.pom', { host: 'repo.test' }],
  [
    `Downloading from aether: ${PUBLIC}/org/x/y/1/y-1.pom\n${GOAL}: Could not find artifact com.acme:app:jar:tests:1.0 in aether (${PUBLIC}/) -> [Help 1]`,
    { version: '1.0', repository: 'public', path: 'com/acme/app/1.0/app-1.0-tests.jar' },
  ],
  [
    `${GOAL}: The following artifacts could not be resolved: com.acme:app:jar:1.0 (absent): com.acme:app:jar:1.0 was not found in ${PUBLIC} during a previous attempt.`,
    { version: '1.0', repository: 'public' },
  ],
  [
    `${GOAL}: com.acme:app:jar:1.0 was not found in ${PUBLIC} during a previous attempt.`,
    { version: '1.0', repository: 'public', path: 'com/acme/app/1.0/app-1.0.jar' },
  ],
  [
    `${GOAL}: Failed to collect dependencies at com.acme:lib:jar:3: Failed to read artifact descriptor for com.acme:lib:jar:3: com.acme:app:pom:1.0 was not found in ${PUBLIC} during a previous attempt.`,
    { version: '1.0', path: 'com/acme/app/1.0/app-1.0.pom' },
  ],
  [
    `[ERROR] Error resolving version for plugin 'com.acme:app' from the repositories [local (/home/me/.m2/repository), aether (${PUBLIC})]: Plugin not found in any plugin repository -> [Help 1]`,
    { version: undefined, repository: 'public' },
  ],
  [
    '> Could not find any matches for com.acme:app:1.+ as no versions of com.acme:app are available.',
    { version: undefined },
  ],
  ['> Could not find any version that matches com.acme:app:[1,2).', { version: undefined }],
  ["- Plugin Repositories (could not resolve plugin artifact 'com.acme:app:1')", { version: '1' }],
  [
    `${GOAL}: No versions available for com.acme:app:jar:[1,2) within specified range`,
    { version: undefined },
  ],
  [
    'Failed to execute goal org.apache.maven.plugins:maven-deploy-plugin:3.1.1:deploy (default-deploy) on project app: Failed to deploy artifacts: Could not transfer artifact com.acme:app:pom:1.0 from/to aether (http://h:1/repository/releases): status code: 403, reason phrase: Forbidden (403)',
    { version: '1.0', repository: 'releases', isDeploy: true, status: 403 },
  ],
  [
    `Could not transfer metadata com.acme:app:1-SNAPSHOT/maven-metadata.xml from/to aether (${PUBLIC}): status code: 401`,
    { version: '1-SNAPSHOT', status: 401 },
  ],
  [
    `> Could not resolve all files for configuration ':compileClasspath'.\n > \u001b[31mCould not find com.acme:app:1.0.\u001b[0m\n Searched in the following locations:\n - ${PUBLIC}/com/acme/app/1.0/app-1.0.pom`,
    { version: '1.0', repository: 'public' },
  ],
  [
    `See https://docs.test/x\n> Could not PUT '${PUBLIC}/com/acme/app/1.0/app-1.0.jar'. Received status code 403 from server: Forbidden`,
    { version: '1.0', isDeploy: true, status: 403 },
  ],
])('reads %s', (text, expected) => {
  const [read] = readBuildLog(text).requests
  expect({ version: undefined, ...read }).toMatchObject({ ...APP, ...expected })
})

test.each([
  '',
  'guava',
  'log4j-core:2.14.1',
  'BUILD FAILURE: see above',
  `Downloading from aether: ${PUBLIC}/com/acme/app/1/app-1.pom\nKilled`,
  PUBLIC,
  `${PUBLIC}/..%2F..%2Fapi/v1/1/v1-1.pom`,
  `${PUBLIC}/com/..%2Fmaven-metadata.xml`,
  `${PUBLIC}/%E0%A4%A`,
])('finds no artifact in "%s"', (text) => {
  expect(readBuildLog(text).requests).toEqual([])
})

test.each([
  "Could not find goal 'x' in plugin org.acme:my-plugin:1 among available goals",
  'Could not find the selected project in the reactor: com.acme:app',
  'ApiTest.get Server returned HTTP response code: 500 for URL: http://localhost:1/api',
])('"%s" is no failure of a repository', (error) => {
  const log = readBuildLog(`[ERROR] ${error}`)
  expect(log.requests).toEqual([])
  expect(explainWithoutArtifact(log)).toContain(`“${error}” The log names no failed download`)
})

test.each([
  [`${GOAL}\n[ERROR] Could not resolve version conflict among [a]`, 'dependencyManagement'],
  ["What went wrong:\n> Dependency verification failed for 'x'", 'Check the file before'],
  ["What went wrong:\nExecution failed for task ':lint'.\n> Exit 1", 'error: “Exit 1”'],
  ['[ERROR] Failed to execute goal a:b:1:go (x) on project p: Banned -> [Help 1]', '“Banned”'],
  [`${GOAL}\n[ERROR] Could not find artifact a:tools:jar:1 at specified path /t`, 'scope system'],
  [`[ERROR] Invalid Collect Request: null -> [a:b:jar:\${os}:1]`, 'property is not defined'],
  ['[ERROR] Compilation failure\n[ERROR] release version 99 not supported', 'newer Java'],
  ['[ERROR] A test failed, which is ignored\n[INFO] BUILD SUCCESS', 'succeeded'],
  ['$ ./gradlew\nERROR: JAVA_HOME is not set', '“JAVA_HOME is not set”'],
])('%s is explained by "%s"', (log, text) => {
  expect(explainWithoutArtifact(readBuildLog(log))).toContain(text)
})

const gradle = (causes) => `* What went wrong:\nExecution failed for task ':a'.\n${causes}\n* Try:`

test.each([
  [
    '[ERROR] Failed to execute goal a:b: Compilation failure:\n[ERROR] error reading a.jar; zip END header not found',
    'damaged',
  ],
  [
    gradle(
      "> Cannot find a version of 'a:b' that satisfies the version constraints:\n  Dependency version enforced by Dependency Locking",
    ),
    '--write-locks',
  ],
  ["[ERROR] 'dependencies.dependency.version' for a:b:jar is missing.", 'has no version'],
  [gradle('> Could not find a:b:.'), 'has no version'],
  [gradle("> 'a:b:2' is only compatible with JVM runtime version 25 or newer."), 'newer Java'],
  ['[ERROR] not specified in the POM inside distributionManagement element', 'Add one'],
])('the specific cause comes before the general one in %s', (log, text) => {
  expect(explainWithoutArtifact(readBuildLog(log))).toContain(text)
})

test.each([
  [{ fault: 'unreadable', quote: 'Already seen doctype' }, 'a web page'],
  [{ fault: 'transfer', quote: 'PKIX path building failed' }, 'truststore'],
  [{ fault: 'transfer', quote: 'PKIX path validation failed: validity check failed' }, 'expired'],
  [{ fault: 'transfer', host: 'h', quote: 'Connect to p:3128 failed' }, 'HTTP proxy settings'],
  [{ fault: 'transfer', host: 'h', quote: 'Connect to h:443: Connection refused' }, 'Nothing acc'],
  [{ fault: 'offline', isCached: true, tool: 'Maven' }, 'repeats an earlier failure'],
  [{ status: 502 }, 'proxy or gateway'],
  [{ status: 401, serverId: 'remote-repository' }, '-DrepositoryId'],
  [{ status: 401, serverId: 'a', isOtherOrigin: true }, 'for another address'],
  [{ status: 409, version: 'unspecified' }, 'Set its version'],
  [{ status: 404, version: '$v', tool: 'Gradle' }, 'double quotes'],
])('%j has advice of its own', (failure, text) => {
  expect(explainFromLog(failure)).toContain(text)
})

test('an unresolved property is traced to the POM that has it', () => {
  const log = `[ERROR] Failed to read artifact descriptor for g:flat:jar:1: Could not find artifact g:parent:pom:\${revision}`
  expect(explainFromLog(readBuildLog(log).requests[0])).toMatch(/^g:flat:1 was published with/)
})

test.each([
  ["root project 'app'", undefined],
  ["root project 'app' > g:lib:1", 'g:lib:1'],
])('what is required by %s is needed by %s', (path, neededBy) => {
  const log = gradle(`> Could not find g:a:1.\n  Required by:\n    ${path}`)
  expect(readBuildLog(log).requests).toMatchObject([{ neededBy }])
})

test("a URL with more after the repository's name is no repository", () => {
  const { requests } = readBuildLog(`[ERROR] Could not find artifact g:a:jar:1 in a (${PUBLIC}/m2)`)
  expect(requests).toMatchObject([{ host: 'repo.test', repository: undefined }])
})

test.each([
  ['package b does not exist', 1],
  ['incompatible types', 0],
])('for "%s", %i warnings about POMs are shown', (error, count) => {
  const log = `[WARNING] The POM for a:b:jar:1 is missing\n[ERROR] A.java: ${error}`
  expect(readBuildLog(log).notes).toHaveLength(count)
})

test("a request has the server's whole detail, and knows a module of its own build", () => {
  const answer = 'status=403, title=No, detail=It denied access (401). Check the password., ]'
  const log = `${GOAL}: Could not transfer artifact com.shop:core:pom:2 from/to a (${PUBLIC}): ${answer}`
  const quote = 'No. It denied access (401). Check the password'
  expect(readBuildLog(log).requests).toMatchObject([{ quote, isSibling: true }])
})

test('an artifactId may begin with a digit', () => {
  const { requests } = readBuildLog('[ERROR] Could not find artifact com.acme:3d:jar:1')
  expect(requests).toMatchObject([{ artifactId: '3d', version: '1' }])
})

const SDK = { artifactId: 'sdk', version: '1.0', repository: 'public', isDeploy: false }

const failed = (artifactId, version, status) => ({ artifactId, version, status, isDeploy: false })

/** The first request of each cause. It is undefined if the log names no artifact. */
const REQUESTS = {
  blocked: { ...SDK, artifactId: 'old', status: 403, denied: undefined },
  'bom-deleted': failed('bom', '1.0', 404),
  'broken-pom': { artifactId: 'broken', fault: 'unreadable' },
  conflict: { artifactId: 'tax', repository: 'releases', isDeploy: true, status: 409 },
  deleted: { ...failed('oldlib', '1.0', 404), repository: 'public' },
  'denied-token': { ...SDK, status: 403, denied: { name: 'narrow' } },
  expired: { status: 401, quote: expect.stringMatching(/^Token expired/) },
  'failed-range': { artifactId: 'sdk', range: '[2,3)', isDeploy: false },
  'limited-token': { ...SDK, status: 404 },
  'missing-classifier': { ...SDK, path: 'com/acme/sdk/1.0/sdk-1.0-linux.jar' },
  'missing-plugin': failed('com.acme.conventions.gradle.plugin', '1.0', 404),
  'missing-type': { ...SDK, path: 'com/acme/sdk/1.0/sdk-1.0.zip' },
  'misspelt-repository': { ...APP, repository: 'maven-relases', isDeploy: true, status: 404 },
  'no-connection': { fault: 'transfer', quote: expect.stringMatching(/Connection refused\)?$/) },
  'no-pom': { path: 'com/vendor/nopom/1.0/nopom-1.0.pom', status: 404 },
  'no-token': { ...APP, repository: 'releases', isDeploy: true, status: 401 },
  offline: { fault: 'offline' },
  'other-blocked': failed('oldlib', '1.1', 403),
  'parent-blocked': failed('acme-parent', '2', 403),
  'parent-deleted': failed('acme-parent', '1', 404),
  revoked: { status: 401, quote: expect.stringMatching(/^Wrong credentials/) },
  'snapshot-401': { ...APP, version: '1-SNAPSHOT', isDeploy: true, status: 401 },
  'snapshot-in-releases': { ...APP, version: '1-SNAPSHOT', isDeploy: true, status: 400 },
  'token-needed': { ...SDK, status: 401 },
  unauthorized: { artifactId: 'money', status: 401 },
  'upstream-down': failed('lib', '1.0', 503),
  'wrong-path': { artifactId: 'sdk', repository: undefined, status: 404 },
}

/** The explanations that need no server. */
const EXPLANATIONS = {
  'broken-pom': /cannot read it: “XML document structures/,
  expired: /Token expired.* Create a new token/,
  'no-connection': /^The request to repo.test failed without an HTTP status/,
  'no-token': /^The build sent no token, or a token that is not valid/,
  offline: /ran offline/,
  'prefix-401': /token was revoked/,
  revoked: /token was revoked.* Create a new token/,
  'snapshot-401': /token was revoked, was copied wrongly/,
  success: /^The build in this log succeeded/,
  'token-needed': /^The build sent no token\./,
  unauthorized: /^The build sent no token, or a token that is not valid/,
  unknown:
    /^The code does not compile.*(?:find symbol|Compilation failed)|“Unable to find a variant/,
  'unknown-prefix': /^Maven knows no plugin with this prefix/,
  'wrong-token': /^Java gave up.*token is not valid/,
}

const OWN_WORDS = {
  Maven: /Maven|settings\.xml/,
  Gradle: /gradle|pluginManagement/i,
  sbt: /sbt|realm/,
}

const prefixed = (prefix) => (log) => log.replace(/^/gm, prefix)

const COPIES = {
  'as printed': (log) => log,
  'with CRLF': (log) => log.replaceAll('\n', '\r\n'),
  "in GitHub's raw log": (log) =>
    prefixed('2027-01-09T15:28:32.4270000Z ')(`${log}##[error]Process completed with exit code 1.`),
  "from GitHub's page": (log) =>
    `${log}Error: Process completed with exit code 1.`
      .replace(/^\[ERROR\]/gim, 'Error: ')
      .replace(/^\[WARN(ING)?\]/gim, 'Warning: '),
  'from Jenkins': prefixed('[2027-01-09T15:28:32.427Z] '),
  'from Docker': prefixed('#12 4.211 '),
  'without escape characters': (log) => log.replace(/\p{Cc}(?=\[[\d;]*m)/gu, ''),
  'after a build that worked': (log) =>
    `[WARNING] The POM for org.x:y:jar:1 is missing\n[INFO] Downloaded ${PUBLIC}/org/x/y/1/y-1.jar\n${log}`,
}

test.each(buildLogs())(
  'reads the real log $name, however it was copied',
  ({ name, cause, text }) => {
    for (const [how, copy] of Object.entries(COPIES)) {
      const log = readBuildLog(copy(text))
      const [request] = log.requests
      expect(request, how).toEqual(REQUESTS[cause] && expect.objectContaining(REQUESTS[cause]))
      expect(request?.host ?? 'repo.test', how).toBe('repo.test')
      const explanation = request ? explainFromLog(request) : explainWithoutArtifact(log)
      expect(explanation ?? '', how).toMatch(EXPLANATIONS[cause] ?? /^$/)
      for (const [tool, words] of Object.entries(OWN_WORDS)) {
        if (name.startsWith(tool.toLowerCase())) expect(request?.tool ?? tool, how).toBe(tool)
        else expect(explanation ?? '', how).not.toMatch(words)
      }
    }
  },
)

test.each(['gradle-continue_deleted', 'maven-3.10-modules_blocked', 'sbt-several_deleted'])(
  '%s has two failed requests',
  (wanted) => {
    const { text } = buildLogs().find(({ name }) => name === `${wanted}.txt`)
    const found = readBuildLog(text).requests.map((it) => `${it.artifactId} ${it.status}`)
    expect(found.sort()).toEqual(['old 403', 'oldlib 404'])
  },
)
