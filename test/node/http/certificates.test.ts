import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import fsPromises from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { statPemFile } from '../../../src/node/http/certificate-files.ts'
import { Certificates } from '../../../src/node/http/certificates.ts'
import { failReads } from '../../support/fixture/failing-read.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const FIXTURES = join(import.meta.dirname, '../../support/fixture/tls')
const POLL_INTERVAL_MS = 20

const open: Certificates[] = []
afterEach(() => {
  for (const each of open.splice(0)) each.close()
})

function text(file: string): string {
  return readFileSync(join(FIXTURES, file), 'utf8')
}

async function follow(...places: string[]) {
  const log: string[] = []
  const report = (level: string, _: string, detail: object) =>
    log.push(`${level} ${JSON.stringify(detail)}`)
  const certificates = await Certificates.open(places, report, POLL_INTERVAL_MS)
  open.push(certificates)
  return { certificates, log }
}

/** As certbot has them: links to numbered files. */
function issue(directory: string, name: string, number: number, from: string): void {
  const [live, archive] = ['live', 'archive'].map((kind) => join(directory, kind, name))
  if (live === undefined || archive === undefined) return
  for (const folder of [live, archive]) mkdirSync(folder, { recursive: true })
  const files = { cert: text(`${from}.pem`), chain: text('authority.pem') }
  const contents = {
    ...files,
    fullchain: files.cert + files.chain,
    privkey: text(`${from}.key`),
  }
  for (const [kind, content] of Object.entries(contents)) {
    writeFileSync(join(archive, `${kind}${number}.pem`), content)
    rmSync(join(live, `${kind}.pem`), { force: true })
    symlinkSync(join(archive, `${kind}${number}.pem`), join(live, `${kind}.pem`))
  }
}

test('finds the certificates of certbot, HAProxy and those with a key beside them', async () => {
  const directory = temporaryDirectory()
  issue(directory, 'shop.test', 1, 'shop-ec')
  writeFileSync(join(directory, 'live', 'README'), 'This directory contains your keys.')
  const combined = join(directory, 'wildcard.pem')
  writeFileSync(combined, text('wildcard.key') + text('wildcard.pem'))
  for (const end of ['pem', 'key']) {
    const name = `shop.${end.replace('pem', 'crt')}`
    copyFileSync(join(FIXTURES, `shop-rsa.${end}`), join(directory, name))
  }
  const { certificates, log } = await follow(
    join(directory, 'live'),
    combined,
    join(directory, 'shop.crt'),
  )
  const found = certificates.current.map(({ names, kind, chain }) => {
    return [names.join(), kind, chain.match(/BEGIN/g)?.length]
  })
  expect(found).toEqual([
    // cert.pem and fullchain.pem
    ['shop.test,www.shop.test', 'ec', 1],
    ['shop.test,www.shop.test', 'ec', 2],
    ['*.shop.test', 'ec', 1],
    ['shop.test,www.shop.test', 'rsa', 1],
  ])
  expect(log).toEqual([])
})

test('a renewed certificate is in use once it fits its key; an expired one never replaces it', async () => {
  const directory = temporaryDirectory()
  issue(directory, 'shop.test', 1, 'shop-ec')
  const { certificates, log } = await follow(join(directory, 'live'))
  const before = certificates.current
  const said = (part: string) => expect.poll(() => log.join('\n')).toContain(part)
  const live = join(directory, 'live/shop.test')
  writeFileSync(join(live, 'privkey.pem'), text('shop-rsa.key'))
  await said(`${live}/fullchain.pem`)
  expect(log.join()).toContain(
    'its private key was not found in the certificate file or its directory',
  )
  expect(certificates.current).toEqual(before)
  issue(directory, 'shop.test', 2, 'expired')
  await said('it has expired')
  expect(certificates.current).toEqual(before)
  issue(directory, 'shop.test', 3, 'shop-rsa')
  await expect.poll(() => certificates.current[0]?.kind).toBe('rsa')
  expect(certificates.current).toHaveLength(2)
})

test('says at the start what is wrong with a place', async () => {
  const directory = temporaryDirectory()
  await expect(follow(join(directory, 'none'))).rejects.toThrow('no such file')
  await expect(follow(directory)).rejects.toThrow('no certificate with a matching key was found')
  copyFileSync(join(FIXTURES, 'shop-ec.pem'), join(directory, 'shop.pem'))
  await expect(follow(directory)).rejects.toThrow(
    'its private key was not found in the certificate file or its directory',
  )
})

test('a file counts as changed when only its permissions are fixed', async () => {
  const path = join(temporaryDirectory(), 'shop.key')
  writeFileSync(path, text('shop-ec.key'), { mode: 0o000 })
  const unreadable = await statPemFile(path)
  // Repeats the change, because file timestamps are coarse.
  const versionAfterFix = async () => {
    chmodSync(path, 0o600)
    return (await statPemFile(path)).version
  }
  await expect.poll(versionAfterFix).not.toBe(unreadable.version)
})

test('a renewed certificate is loaded after a temporary read error', async () => {
  const directory = temporaryDirectory()
  issue(directory, 'shop.test', 1, 'shop-ec')
  const { certificates, log } = await follow(join(directory, 'live'))
  const key = join(directory, 'live/shop.test/privkey.pem')
  const restoreReads = failReads(fsPromises, 'readFile', key)
  issue(directory, 'shop.test', 2, 'shop-rsa')
  await expect.poll(() => log.join()).toContain('EMFILE')
  restoreReads()
  await expect.poll(() => certificates.current[0]?.kind).toBe('rsa')
})

test('a certificate that was unreadable at startup is loaded later', async () => {
  const directory = temporaryDirectory()
  issue(directory, 'a', 1, 'shop-ec')
  issue(directory, 'b', 1, 'shop-rsa')
  const restoreReads = failReads(fsPromises, 'readFile', join(directory, 'live/b/privkey.pem'))
  const { certificates } = await follow(join(directory, 'live'))
  expect(certificates.current).toHaveLength(2)
  restoreReads()
  await expect.poll(() => certificates.current.length).toBe(4)
})

test.each(['missing', 'empty'])('awaits the first certificate in a %s folder', async (state) => {
  const directory = temporaryDirectory()
  const live = join(directory, 'live')
  if (state === 'empty') mkdirSync(live)
  const warnings = []
  const report = (level, _, detail) => level === 'warn' && warnings.push(detail)
  const certificates = await Certificates.openOrAwait([live], report, POLL_INTERVAL_MS)
  open.push(certificates)
  expect(warnings).toEqual([{ path: live }])
  issue(directory, 'shop.test', 1, 'shop-ec')
  await expect.poll(() => certificates.current).toHaveLength(2)
  rmSync(live, { recursive: true })
  await expect.poll(() => warnings.at(-1).reason).toContain('ENOENT')
  expect(certificates.current).toHaveLength(2)
})

test('a certificate without its key is refused even where the folder may be empty', async () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'shop.pem'), text('shop-ec.pem'))
  await expect(Certificates.openOrAwait([directory], () => {})).rejects.toThrow('private key')
})
