import { expect, test } from 'vitest'
import { aether, startServer } from '../../fixture.ts'

const line = (text: string) => `${JSON.stringify({ instance: 'shop.web.1', timeMs: 0, text })}\n`

test('a connection that is cut while it follows is told in words', async () => {
  const { url } = await startServer((_request, response) => {
    response.writeHead(200).write(`${line('one')}\n${line('two')}`)
    setTimeout(() => response.destroy(), 50)
    return true
  })
  const ran = await aether(['logs', 'shop', '--follow'], { env: { AETHER_SERVER: url } })
  expect(ran.exitCode).toBe(3)
  expect(ran.stdout).toBe('00:00:00.000 shop.web.1 one\n00:00:00.000 shop.web.1 two\n')
  expect(ran.stderr).toContain('was interrupted')
})

test('says what there is when there is no such blueprint', async () => {
  const { url } = await startServer((_request, response) => {
    const detail = "There is no blueprint 'shpo'. There are shop."
    response.writeHead(404, { 'Content-Type': 'application/problem+json' })
    response.end(JSON.stringify({ detail }))
    return true
  })
  const ran = await aether(['logs', 'shpo'], { env: { AETHER_SERVER: url } })
  expect([ran.exitCode, ran.stderr]).toEqual([1, expect.stringContaining('There are shop.')])
})
