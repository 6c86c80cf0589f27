import { expect } from 'vitest'

/**
 * Returns the words after `aether` of the first printed command that begins with `start`, with its
 * placeholders filled in.
 */
export function commandIn(text: string, start: string, placeholders = {}): string[] {
  const [, command] = new RegExp(`aether (${start}[^\`\\n]*)`).exec(text) ?? []
  expect(command, text).toBeDefined()
  return command.replace(/<[^>]+>/g, (name) => placeholders[name] ?? name).split(' ')
}
