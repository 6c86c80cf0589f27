import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { RequestStats } from '../../src/routing/stats/request-stats.http.ts'

test.each([599, 600, 999])('the status %i counts as a server error', (status) => {
  const stats = new RequestStats()
  stats.recordUnparsable({ status, response: '' }, new Socket())
  expect(stats.traffic[0].requests).toEqual([0, 0, 0, 0, 0, 1])
})
