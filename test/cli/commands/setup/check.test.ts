import { expect, test } from 'vitest'
import { readCause } from '../../../../src/cli/commands/setup/check/check.ts'

const URL = 'https://repo.test/repository/public'

const maven = (reason: string, from = `nexus (${URL})`) =>
  `[FATAL] Non-resolvable parent POM for invalid.aether:empty:token: Could not transfer artifact invalid.aether:setup-check:pom:token from/to ${from}: ${reason} and 'parent.relativePath' points at no local POM @ line 3, column 11`

const gradle = (...reasons: string[]) => `FAILURE: Build failed with an exception.

* What went wrong:
A problem occurred evaluating root project 'empty'.
> Could not resolve invalid.aether:setup-check:token.
  Required by:
      root project 'empty'
   > Could not get resource '${URL}/a.pom'.
      > Could not GET '${URL}/a.pom'.${reasons.join('\n         > ')}`

const TRANSFER = `Could not transfer the test file from/to nexus (${URL})`

test.each([
  [
    maven('RFC9457Payload [type=about:blank, status=401, title=get a token with aether login, ]'),
    'credentials',
    `${TRANSFER}: status 401`,
  ],
  [
    maven('status code: 401, reason phrase: Wrong credentials (401)'),
    'credentials',
    `${TRANSFER}: status code: 401`,
  ],
  [
    maven('too many authentication attempts. Limit: 3 (remote repositories: nexus)'),
    'credentials',
    `${TRANSFER}: too many authentication attempts. Limit: 3`,
  ],
  [maven('PKIX path building failed'), 'certificate', `${TRANSFER}: PKIX path building failed`],
  [
    `${maven('status code: 401', 'p (https://other.test)')}\n${maven('timed out', `nexus (${URL.replace('//', '//a:secret@')})`)}`,
    'connection',
    `${TRANSFER}: timed out`,
  ],
  [
    gradle(' Received status code 401 from server: Wrong credentials'),
    'credentials',
    `Could not GET '${URL}/a.pom'. Received status code 401`,
  ],
  [
    gradle('', 'PKIX path building failed'),
    'certificate',
    `Could not GET '${URL}/a.pom'. PKIX path building failed`,
  ],
  [
    'Picked up JAVA_TOOL_OPTIONS: -Dsecret=1\nJAVA_HOME is not defined correctly.',
    'tool',
    'JAVA_HOME is not defined correctly',
  ],
])("a tool's output is reduced to its cause (%#)", (output, cause, text) => {
  expect(readCause(output, 'https://repo.test')).toEqual({ cause, text })
})
