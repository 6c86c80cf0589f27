/** A blueprint gets another S3 key while a client goes on writing, on three real nodes. */
import { expect, onTestFinished, test } from 'vitest'
import { NODES, until } from '../platform/cluster/site.ts'
import { outcomeOf, s3Client } from './client.ts'
import { FilesSite } from './site.ts'

const SHOWS_ITS_KEY = 'export const fetch = () => new Response(process.env.AWS_SECRET_ACCESS_KEY)'

const SLICES = 'requires = ["files"]\n[slices]\n"com.acme:idle:1.0" = 2'

test('both keys work until the old one is retired, which waits for the instances', async () => {
  const site = await FilesSite.openEmpty(NODES)
  onTestFinished(() => site.close())
  await site.succeed('infra install files')
  await site.store('idle', '1.0', SHOWS_ITS_KEY)
  const apply = async () => expect(await site.apply('shop', SLICES)).toMatchObject({ exitCode: 0 })
  await apply()
  await site.served()
  const old = site.credentials
  const outcomesWith = (credentials) =>
    Promise.all(
      NODES.map(async (id) => {
        const s3 = s3Client(site.endpoint(id), credentials, { maxAttempts: 1 })
        return outcomeOf(s3.listBuckets()).finally(() => s3.destroy())
      }),
    )
  const keysOfInstances = async () => {
    const instances = await site.healthy('shop')
    return Promise.all(
      instances.map(({ port }) => fetch(`http://127.0.0.1:${port}`).then((it) => it.text())),
    )
  }
  const refusalOf = async (command: string) => (await site.run(command.split(' '))).stderr
  for (const command of ['retire-key shop', 'rotate-key shoq']) {
    const { stdout } = await site.run(['files', ...command.split(' '), '--json'])
    expect(JSON.parse(stdout).error.statusCode, command).toBe(404)
  }

  const client = site.client('n2', { maxAttempts: 1 })
  await client.createBucket({ Bucket: 'box' })
  const outcomes = new Set<string>()
  let isWriting = true
  const writing = until(async () => {
    outcomes.add(await outcomeOf(client.putObject({ Bucket: 'box', Key: 'k', Body: 'v' })))
    return !isWriting
  })
  expect(await site.succeed('files rotate-key shop')).toContain('aether files retire-key shop')
  await expect.poll(() => site.keyOf('shop')).not.toEqual(old)
  const fresh = await site.keyOf('shop')
  await expect.poll(() => outcomesWith(fresh)).toEqual(['ok', 'ok', 'ok'])
  expect(await refusalOf('files rotate-key shop')).toMatch(/409.*aether files retire-key shop/s)
  expect(await refusalOf('files retire-key shop')).toMatch(/shop\.idle\.\d.*--force/s)
  expect((await site.run(['doctor'])).stdout).toContain('aether files retire-key shop')
  await apply()
  await expect.poll(keysOfInstances).toEqual([fresh.secretAccessKey, fresh.secretAccessKey])
  isWriting = false
  await writing
  expect([...outcomes]).toEqual(['ok'])

  await expect.poll(() => refusalOf('files retire-key shop'), { timeout: 30_000 }).toBe('')
  const refused = NODES.map(() => expect.stringContaining('SignatureDoesNotMatch'))
  await expect.poll(() => outcomesWith(old)).toEqual(refused)
  expect(await outcomesWith(fresh)).toEqual(['ok', 'ok', 'ok'])

  await site.succeed('blueprint delete shop')
  expect(await refusalOf('blueprint apply shop.toml')).toMatch(/\bfiles\b.*--inherit/s)
  await site.succeed('blueprint apply shop.toml --inherit')
  await site.served()
  expect(site.credentials).toEqual(fresh)
  await site.succeed('files rotate-key shop')
  expect(await site.succeed('files retire-key shop --force')).toMatch(
    /shop\.\w+\.\d.*aether blueprint apply/,
  )
})
