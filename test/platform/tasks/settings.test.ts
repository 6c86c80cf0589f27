import { expect, test } from 'vitest'
import { normalizeBlueprint, parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { unknownSecrets } from '../../../src/platform/deployments/checks.ts'
import { taskWarnings } from '../../../src/platform/tasks/task-warnings.ts'

function parse(task, slice = '') {
  const text = `[blueprint]\nname = "shop"\n[slices."g:web:1"]\n${slice}\n[before_rollout]\n${task}`
  return parseBlueprint(Buffer.from(text))
}

const blueprintOf = (task, slice) => parse(task, slice).value.blueprint

test('a section without variables or a timeout is stored as 0.7.0 stored it', () => {
  expect(JSON.stringify(blueprintOf('').beforeRollout)).toBe('{"slice":"web","args":[]}')
})

test('a dry run shows the variables and the timeout', () => {
  const { before_rollout } = normalizeBlueprint(blueprintOf('timeout = "2m"\nenv = { A = true }'))
  expect(before_rollout).toEqual({ slice: 'web', args: [], timeout: '120s', env: { A: 'true' } })
})

test.each(['timeout = 0', 'env = { "a-b" = 1 }', 'env = { A = "{port:admin}" }'])(
  'rejects %s',
  (line) => expect(parse(line).ok).toBe(false),
)

test("a task's secrets must exist, and be text", () => {
  const blueprint = blueprintOf('env = { A = "secret:absent", B = "secret:binary" }')
  const secrets = new Map([['binary', { record: { base64: '/w==' } }]])
  expect(unknownSecrets(blueprint, { secrets }).map(({ path }) => path.join('.'))).toEqual([
    'before_rollout.env.A',
    'before_rollout.env.B',
  ])
})

test.each([
  ['args = ["--profile=staging"]', '', ['without --profile from the "args" of web']],
  ['args = ["--profile=staging"]', 'args = ["--profile=staging,migrate"]', []],
  ['args = ["--profile", "staging"]', 'args = ["--profile", "migrate"]', []],
  ['args = ["--profile", "staging"]', 'args = ["--profile=migrate"]', []],
  ['args = ["--profile", "staging"]', 'args = ["migrate"]', ['without --profile from']],
  ['args = ["app.yml"]', 'args = ["migrate", "app.yml"]', []],
  ['args = ["app.yml"]', 'args = ["migrate"]', ['without app.yml from']],
  ['env.JDK_JAVA_OPTIONS = "-Xmx1g -XX:+A"', 'env.JDK_JAVA_OPTIONS = "-Xmx2g -XX:-A"', []],
  ['env.JDK_JAVA_OPTIONS = "-Da=1"', 'env.JDK_JAVA_OPTIONS = "-Db=1"', ['-Da from the "env"']],
  ['env.JAVA_TOOL_OPTIONS = "-Da=1"', 'env.JDK_JAVA_OPTIONS = "-Db=1"', []],
])('a slice with %s and a task with %j get the warnings %j', (slice, task, warnings) => {
  const expected = warnings.map((text) => expect.stringContaining(text))
  expect(taskWarnings(blueprintOf(task, slice))).toEqual(expected)
})
