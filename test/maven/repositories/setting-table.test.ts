import { Command } from 'commander'
import { expect, test } from 'vitest'
import { ALL_SETTINGS, REPOSITORY_TYPES } from '../../../src/api-types/repository-settings.ts'
import { defineRepo } from '../../../src/cli/commands/repo/repo.ts'
import { BUILT_IN } from '../../../src/maven/repositories/repository.ts'
import { checkAdded } from '../../../src/maven/repositories/settings.ts'

test('each declared setting has a flag that sets it', () => {
  const program = new Command()
  defineRepo(program, async () => {})
  const set = program.commands[0].commands.find((command) => command.name() === 'set')
  const flags = set.options.map((option) => option.attributeName())
  expect(flags).toEqual(expect.arrayContaining(ALL_SETTINGS.map(({ name }) => name)))
})

test('a setting is known to exactly the types of repository that declare it', () => {
  for (const { name, of } of ALL_SETTINGS) {
    const knownTo = Object.keys(REPOSITORY_TYPES).filter(
      (type) =>
        !/unknown key|applies only to/.test(
          checkAdded('a', { type, [name]: {} }, BUILT_IN).error?.detail,
        ),
    )
    expect([name, knownTo]).toEqual([name, of])
  }
})
