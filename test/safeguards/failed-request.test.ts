import { expect, test } from 'vitest'
import { readFailedRequest } from '../../src/safeguards/failed-request.ts'
import { explainLoginLoop } from '../../src/safeguards/why.ts'
import { buildLogs } from '../support/fixture/build-logs.ts'

const PUBLIC = 'https://repo.test/aether/repository/public'
const APP = { groupId: 'com.acme', artifactId: 'app' }
const GOAL =
  '[ERROR] Failed to execute goal on project shop: Could not resolve dependencies for project com.shop:shop:jar:2'

test.each([
  ['com.acme:app:1.0', { version: '1.0', path: undefined, isDeploy: false }],
  ['com.acme:app', { version: undefined }],
  [`${PUBLIC}/com/acme/app/1.0/app-1.0.jar.sha1`, { version: '1.0', repository: 'public' }],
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
  const read = readFailedRequest(text)
  expect({ version: undefined, ...read }).toMatchObject({ ...APP, ...expected })
})

test.each([
  '',
  'guava',
  'log4j-core:2.14.1',
  'BUILD FAILURE: see above',
  PUBLIC,
  `${PUBLIC}/..%2F..%2Fapi/v1/1/v1-1.pom`,
  `${PUBLIC}/com/..%2Fmaven-metadata.xml`,
  `${PUBLIC}/%E0%A4%A`,
])('finds no artifact in "%s"', (text) => {
  expect(readFailedRequest(text)).toBeUndefined()
})

const SDK = { artifactId: 'sdk', version: '1.0', repository: 'public', isDeploy: false }

const REQUESTS = {
  blocked: { ...SDK, artifactId: 'old', status: 403, denied: undefined },
  'denied-token': { ...SDK, status: 403, denied: { name: 'narrow' } },
  'failed-range': { artifactId: 'sdk', isDeploy: false },
  'limited-token': { ...SDK, status: 404 },
  'missing-classifier': { ...SDK, path: 'com/acme/sdk/1.0/sdk-1.0-linux.jar' },
  'missing-type': { ...SDK, path: 'com/acme/sdk/1.0/sdk-1.0.zip' },
  'misspelt-repository': { ...APP, repository: 'maven-relases', isDeploy: true, status: 404 },
  'no-token': { ...APP, repository: 'releases', isDeploy: true, status: 401 },
  'snapshot-401': { ...APP, version: '1-SNAPSHOT', isDeploy: true, status: 401 },
}

test.each(buildLogs())('reads the real log $name', ({ cause, text }) => {
  const request = readFailedRequest(text)
  expect(explainLoginLoop(text) !== undefined).toBe(cause === 'wrong-token')
  expect(request).toEqual(REQUESTS[cause] && expect.objectContaining(REQUESTS[cause]))
  expect(request?.host ?? 'repo.test').toBe('repo.test')
})
