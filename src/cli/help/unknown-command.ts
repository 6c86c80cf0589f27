/** Suggests a command by its meaning first. A similar spelling counts only if it is a typo. */
import type { Command } from 'commander'
import { ownValue } from '../../base/own-value.ts'
import { badUsage, type Failure } from '../../client/failure.ts'
import { pathOf } from '../input/unused-options.ts'
import { subcommandOf } from './aliases.ts'
import { namesOf } from './help.ts'

const SHOWING = ['show', 'status', 'list']
const CHANGING = ['set', 'apply', 'upgrade']
const EMPTYING = ['clear', 'purge']

/** For words that are no aliases, since the command does not do quite what they promise. */
const MEANINGS: Readonly<Record<string, readonly string[]>> = {
  create: ['init', 'set', 'apply'],
  add: ['set', 'apply'],
  new: ['create'],
  rm: EMPTYING,
  remove: EMPTYING,
  delete: EMPTYING,
  empty: EMPTYING,
  clear: EMPTYING,
  ls: ['status'],
  list: ['status'],
  show: SHOWING,
  info: SHOWING,
  describe: SHOWING,
  get: ['resolve', 'show', 'status', 'list'],
  edit: CHANGING,
  update: CHANGING,
  download: ['resolve'],
  pull: ['resolve'],
  push: ['deploy'],
  find: ['search'],
  up: ['start'],
  down: ['stop'],
  server: ['start'],
  health: ['doctor'],
  signin: ['login'],
  signout: ['logout'],
  repository: ['repo'],
  repositories: ['repo'],
  proxy: ['repo'],
  app: ['blueprint'],
  apps: ['blueprint'],
  ps: ['status'],
}

/** Shorter words are one letter away from words that mean something else. */
const TYPO_LENGTH_MIN = 4

/** Rejects the first argument of `parent`, which is none of its subcommands. */
export function refuseUnknownCommand(parent: Command, next: string): Failure {
  const [word = ''] = parent.args
  const meant = commandsMeantBy(word.toLowerCase(), parent).map(pathOf)
  const suggestion = meant.length === 0 ? '' : ` (Did you mean ${meant.join(', ')}?)`
  return badUsage(`unknown command '${word}'${suggestion}`, next)
}

function commandsMeantBy(word: string, parent: Command): readonly Command[] {
  const shown = parent.createHelp().visibleCommands(parent)
  const visible = parent.commands.filter((it) => shown.includes(it))
  // A verb without its noun, such as `aether restore`.
  const withNoun = visible.flatMap((noun) => subcommandOf(noun, word) ?? [])
  if (withNoun.length > 0) return withNoun
  const byMeaning = [word, ownValue(MEANINGS, word) ?? []].flat()
  const [synonym] = byMeaning.flatMap((name) => subcommandOf(parent, name) ?? [])
  if (synonym !== undefined) return [synonym]
  if (word.length < TYPO_LENGTH_MIN) return visible.filter((it) => it.name() === `${word}s`)
  const mistyped = visible.filter((it) => namesOf(it).some((name) => isTypo(word, name)))
  if (mistyped.length > 0) return mistyped
  return visible.filter((it) => it.name().startsWith(word))
}

/** Whether one letter is wrong, missing or surplus, or two neighbours are swapped. */
function isTypo(word: string, name: string): boolean {
  const at = [...word].findIndex((letter, index) => letter !== name[index])
  // A typo rarely changes the first letter, but another word often does: `lock` and `block`.
  if (at === 0) return false
  if (at === -1) return name.length <= word.length + 1
  const [typed, right] = [word.slice(at), name.slice(at)]
  const swapped = `${typed[1]}${typed[0]}${typed.slice(2)}`
  return (
    [typed.slice(1), swapped].includes(right) || [typed, typed.slice(1)].includes(right.slice(1))
  )
}
