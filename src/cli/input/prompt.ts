import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import type { CliEnvironment } from '../session/session.ts'

/**
 * Prompts for yes or no. The default is no, which is also the result if stdin is not a terminal.
 */
export async function promptYesNo(question: string, environment: CliEnvironment): Promise<boolean> {
  if (environment.stdin.isTTY !== true) return false
  const answer = await promptLine(`${question} [y/N] `, environment)
  return /^y(es)?$/i.test(answer.trim())
}

/**
 * Reads one line from stdin, or returns an empty string at end of input. The prompt is shown only
 * on a terminal, and secret input is not echoed.
 */
export async function promptLine(
  question: string,
  environment: CliEnvironment,
  { isSecret = false } = {},
): Promise<string> {
  const [answer = ''] = await promptLines([question], environment, isSecret)
  return answer
}

/**
 * Prompts for several secrets with one reader. Separate `promptLine` calls would lose piped lines.
 */
export function promptSecrets(
  questions: readonly string[],
  environment: CliEnvironment,
): Promise<readonly string[]> {
  return promptLines(questions, environment, true)
}

async function promptLines(
  questions: readonly string[],
  { stdin, stderr }: CliEnvironment,
  isSecret: boolean,
): Promise<readonly string[]> {
  const isTerminal = stdin.isTTY === true
  // In `terminal` mode, readline handles the echo and writes it to `output`, which discards it.
  const isHidden = isTerminal && isSecret
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const reader = createInterface({ input: stdin, output: silent, terminal: isHidden })
  const lines = reader[Symbol.asyncIterator]()
  const answers: string[] = []
  try {
    for (const question of questions) {
      if (isTerminal) stderr.write(question)
      const line = await lines.next()
      // PowerShell prefixes piped input with a byte order mark.
      answers.push(line.done ? '' : line.value.replace(/^\uFEFF/, ''))
      if (isHidden) stderr.write('\n')
    }
    return answers
  } finally {
    reader.close()
  }
}
