/** Chooses the next step of a sequence, among those that the manual allows in the model's state. */
import { BACK_NAMES, FRONT_NAMES } from './model.ts'

const KINDS = ['data', 'data', 'plain', 'plain', 'singleton', 'singleton with data']

/** `number` is unique in the sequence, and at least 2. */
export function randomStep(model, random, number) {
  const { stable, canary } = model
  const version = 2 * number
  const changes = (broken, offset = 0) => randomChanges(stable, random, version + offset, broken)
  const someRole = () => random.pick(['front', 'back'])
  const maybeBroken = () => (random.chance(0.4) ? someRole() : undefined)
  const node = random.pick(['n1', 'n2', 'n3'])
  const choices = [
    () => ['apply', changes()],
    () => ['apply', changes()],
    () => ['apply', changes(someRole())],
    () => ['apply', changes(someRole())],
    () => ['applyTwice', changes(maybeBroken(), 1), random.int(0, 4_000), changes()],
    () => ['applyAndRestartNode', changes(maybeBroken()), random.int(0, 3_000), node],
    () => ['setSecret', `${random.chance(0.3) ? 'wrong' : 'right'}-${number}`],
    () => ['setSecret', `right-${number}`],
    () => ['scale', 'front', random.int(1, 4)],
    () => ['scale', 'back', randomCount(stable.back.kind, random)],
    () => ['restartNode', node],
    () => ['reboot'],
    () => {
      const { front, hasMessaging, stockRoute } = changes(random.chance(0.3) ? 'front' : undefined)
      // Singletons and slices with data cannot have a canary.
      const tried = stable.back.kind === 'plain' ? { front, hasMessaging } : { front }
      return ['tryCanary', { ...tried, stockRoute }, random.pick([10, 50, 90])]
    },
  ]
  if (canary !== undefined && random.chance(0.5)) return [random.pick(['promote', 'endCanary'])]
  if (canary === undefined) choices.push(() => ['restart'])
  const targets = model.rollbackTargets()
  if (targets.length > 0) choices.push(() => ['rollBack', random.pick(targets).revision])
  return random.pick(choices)()
}

function randomChanges(stable, random, number, broken) {
  const versionOf = (role) => (role === broken ? `${number}-broken` : `${number}`)
  const front = {
    name: random.pick(FRONT_NAMES),
    version: versionOf('front'),
    instances: random.int(1, 3),
  }
  const kind = random.chance(0.6) ? stable.back.kind : random.pick(KINDS)
  const back = {
    name: random.chance(0.6) ? stable.back.name : random.pick(BACK_NAMES),
    version: versionOf('back'),
    instances: Math.max(broken === 'back' ? 1 : 0, randomCount(kind, random)),
    kind,
  }
  return {
    front,
    back: broken === 'back' || random.chance(0.7) ? back : {},
    hasReports: random.chance(0.4),
    hasMessaging: random.chance(0.5),
    stockRoute: random.pick(['internal', 'internal', 'internal', 'public', 'none']),
  }
}

function randomCount(kind, random) {
  return random.int(0, kind.includes('singleton') ? 1 : 3)
}
