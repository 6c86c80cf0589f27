/** What an apply and a rollback say about the version that runs. */
import { expect, test } from 'vitest'
import { ADMIN, CI, twoTeams } from '../routes/two-teams.ts'

async function releasedTwice() {
  const { billing } = await twoTeams()
  for (const author of [ADMIN, CI]) {
    await billing.apply(author)
    await billing.finishRollout()
  }
  return billing
}

test.each([
  ['rollout', undefined, 'is being restored'],
  ['canary', 10, 'is running'],
])('a rollback after a failed %s says what runs instead', async (_, percent, state) => {
  const billing = await releasedTwice()
  await billing.apply(CI, [], percent)
  await billing.finishRollout('failed')
  expect((await billing.rollBack(CI)).error).toEqual({
    kind: 'conflict',
    detail: `nothing was changed, because revision 3 of billing failed and is already undone: revision 2 (g:web:1) ${state}`,
    next: 'To go further back, to revision 1 (g:web:1): aether blueprint rollback billing --revision 1',
  })
})

test('an apply says that it ends a canary, unless it applies that canary', async () => {
  const billing = await releasedTwice()
  await billing.apply(CI, [], 10)
  expect((await billing.apply(CI, [], 20)).value.notes).toEqual([
    'this ends the canary, revision 3 (g:web:1), which gets 10% of the requests',
  ])
  expect((await billing.applyAgain(CI)).value.notes).toEqual([])
})
