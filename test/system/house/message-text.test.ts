import { expect, test } from 'vitest'
import { factsOf, readSources, type SourceFile } from './source.ts'

/** The names of values that hold a message for people. */
const MESSAGE =
  /^(?:message|detail|title|reason|warning|advice|sentence|fault|why|summary)$|(?:Message|Detail|Reason|Warning|Problem)$/

/** The number of matches on the text of other programs, by file. */
const FOREIGN_TEXT = {
  // The error code that begins a reply in the Redis protocol.
  'src/cache/client/cache-connection.driver.ts': 1,
  // Node and OpenSSL.
  'src/cache/replication/peer.driver.ts': 1,
  'src/outbound/remotes/remote-cause.ts': 2,
  // The libraries commander and sax.
  'src/cli/program.ts': 1,
  'src/maven/model/xml.ts': 1,
  // The JVM's exceptions in a pasted stack trace.
  'src/console/developer/trace/parse-trace.ts': 1,
  'src/console/developer/trace/trace-page.tsx': 1,
  // The reasons in scaling decisions that old releases have stored.
  'src/platform/autoscaler/scaling-policy.ts': 2,
  // The logs of Maven, Gradle and sbt.
  'src/safeguards/build-log/errors.ts': 1,
  // Object stores.
  'src/storage/s3-client/advice.ts': 2,
}

/**
 * The number of matches on public names inside our messages, by file. These names never change, and
 * a match only changes how the name is shown.
 */
const PUBLIC_NAMES = {
  // A blueprint setting, which is shown as an option.
  'src/cli/commands/run/run.ts': 1,
  // Commands, which are shown as code or as buttons.
  'src/console/components/remedy.ts': 9,
  // The upload form's fields, which are shown as file names.
  'src/console/developer/upload/upload.tsx': 1,
}

function linesWithMatches(file: SourceFile): number[] {
  const matches = factsOf(file).textMatches.filter(({ subject }) => MESSAGE.test(subject))
  return matches.map(({ line }) => line)
}

test('no decision depends on the wording of a message', () => {
  const allowed: Record<string, number> = { ...FOREIGN_TEXT, ...PUBLIC_NAMES }
  const violations = readSources('src')
    .map((file) => ({ path: file.path, lines: linesWithMatches(file) }))
    .filter(({ path, lines }) => lines.length !== (allowed[path] ?? 0))
    .map(({ path, lines }) => `${path}:${lines}: ${lines.length}, not ${allowed[path] ?? 0}`)
  expect(violations, 'give the error a kind, and branch on that').toEqual([])
})

const isMatch = (code: string) => linesWithMatches({ path: 'src/a.ts', text: code }).length > 0

test.each([
  "error.message.startsWith('Blocked: ')",
  "problem?.detail.toLowerCase().includes('full')",
  "/quota/.test(problem.title ?? '')",
  'PATTERN.exec(serverMessage)',
  'remedy.pattern.test(newest.reason)',
  'last.reason.startsWith(UNREPORTED)',
  "errorMessage(cause).replace(/cannot be/, 'is not')",
  "failure.detail === 'no such file'",
])('%s is a match on wording', (code) => {
  expect(isMatch(code)).toBe(true)
})

test.each([
  "detail.replace(/\\.$/, '')",
  "message.replace(/[\\s\\p{Cc}]+/gu, ' ')",
  "message.split('\\n')",
  'message.startsWith(file)',
  "reason === 'not-a-member'",
  "path.startsWith('com/')",
])('%s is not', (code) => {
  expect(isMatch(code)).toBe(false)
})
