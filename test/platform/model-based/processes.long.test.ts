/**
 * Short sequences of deployments against the model, with real processes.
 * @module-tag full-size
 */
import { test } from 'vitest'
import { begin, expectSeamlessUpgrade } from './real-sequences.ts'

test('a failed rollout changes nothing, and a rename fails no request', async () => {
  const { sequence } = await begin(['n1'])
  const broken = { name: 'storefront', version: '2-broken' }
  await sequence.take(['setSecret', 'right-2'])
  await sequence.take(['apply', { front: broken, back: { name: 'vault', instances: 1 } }])
  await sequence.take(['reboot'])
  const front = { name: 'storefront', version: '3' }
  await sequence.take(['tryCanary', { front, stockRoute: 'internal' }, 50])
  await sequence.take(['promote'])
  await sequence.take(['rollBack', 1])
})

test('applications of the previous release run through the upgrade of a node', () =>
  expectSeamlessUpgrade(['n1']))
