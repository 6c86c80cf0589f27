/**
 * The service `files` on one node beside Garage with syncing on, and a page of a listing in a small
 * and a large bucket. Servers and client share all cores.
 *
 *     npm run bench -- files [--quick] [--only put,get,listing] [--objects 1000000]
 */
import { randomBytes } from 'node:crypto'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { showBytes } from '../../../src/base/quantity.ts'
import { hasGarage, startGarage } from '../../files/garage.ts'
import { Signer } from '../../files/signer.ts'
import { FilesSite } from '../../files/site.ts'
import { alternate, FLAGS, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { cpuMsOf, residentPeakBytesOf } from './process.ts'
import { asPrinted, ratioText, round, spreadOf, table, verdict } from './report.ts'

const MIB = 1_024 ** 2
const PARTS = ['put', 'get', 'listing']

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    only: { type: 'string', default: PARTS.join() },
    objects: { type: 'string' },
  },
})
const only = flags.only.split(',')
const PAIRS = flags.quick ? 1 : 5
const RUN_MS = flags.quick ? 1_500 : 4_000
const LARGE_COUNT = Number(flags.objects ?? (flags.quick ? 10_000 : 200_000))

const TRANSFERS = [
  { title: 'PUT of 4 KB, 32 at a time', method: 'PUT', sizeBytes: 4_096, clients: 32, bar: 1 },
  { title: 'PUT of 4 KB, one at a time', method: 'PUT', sizeBytes: 4_096, clients: 1, bar: 1 },
  { title: 'PUT of 16 MB, 4 at a time', method: 'PUT', sizeBytes: 16 * MIB, clients: 4, bar: 0.6 },
  { title: 'GET of 16 MB, 4 at a time', method: 'GET', sizeBytes: 16 * MIB, clients: 4, bar: 1 },
].filter(({ method }) => only.includes(method.toLowerCase()))

/** Together larger than the node's cache of blobs. */
const READ_COUNT = flags.quick ? 4 : 16

/** A page may take this much longer than in the small bucket, which is within the noise. */
const LISTING_BAR = 1.5

const agent = new Agent({ keepAlive: true })
let uploads = 0

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () =>
    hasGarage || TRANSFERS.length === 0
      ? unknownName(only, PARTS)
      : 'garage is not on PATH; conda-forge has it',
  machine: describeMachine,
  async measure(scratch, running) {
    // The nodes of tests keep their data below it.
    process.env['TMPDIR'] = scratch
    const site = await FilesSite.open(['n1'], 'quota = "1TB"', { requestLog: true })
    running.push(site, { close: async () => agent.destroy() })
    const pids = [site.arena.node('n1').pid, site.runnerOf('n1')]
    const ours = { endpoint: site.endpoint('n1'), credentials: site.credentials, pids }
    const parts = []
    if (TRANSFERS.length > 0) {
      const garage = await startGarage(join(scratch, 'garage'))
      running.push({ close: garage.stop })
      parts.push(await measureTransfers(ours, { ...garage, pids: [garage.pid] }))
    }
    if (only.includes('listing')) parts.push(await measureListing(ours))
    const peak = `Peak memory of the runner, the service and an idle slice: ${showBytes(residentPeakBytesOf(pids[1]))}`
    const rows = parts.flatMap((part) => part.rows)
    const text = [...parts.map((part) => part.text), peak].join('\n')
    return { passed: rows.every(({ passed }) => passed), text, report: { rows } }
  },
})

async function measureTransfers(ours, theirs) {
  for (const server of [ours, theirs]) await call(signerOf(server), 'PUT', '/bench')
  const rows = []
  for (const transfer of TRANSFERS) {
    console.log(transfer.title)
    for (const server of [ours, theirs]) await warmUp(server, transfer)
    const measure = (server) => () => load(server, transfer, RUN_MS)
    const pairs = await alternate(PAIRS, measure(ours), measure(theirs))
    const ratio = spreadOf(pairs.map((pair) => pair.ours.rate / pair.theirs.rate))
    const median = (side, figure) => spreadOf(pairs.map((pair) => pair[side][figure])).median
    const [aether, garage] = ['ours', 'theirs'].map((side) => {
      return { rate: median(side, 'rate'), cpuMs: median(side, 'cpuMs') }
    })
    rows.push({ ...transfer, aether, garage, ratio, passed: asPrinted(ratio) >= transfer.bar })
  }
  const cells = rows.map(({ title, aether, garage, ratio, bar, passed }) => [
    title,
    ...[aether, garage].map(({ rate, cpuMs }) => `${round(rate)}/s, ${cpuMs.toFixed(2)} ms CPU`),
    ratioText(ratio),
    `${bar}× ${verdict(passed)}`,
  ])
  return { rows, text: table(['', 'Aether', 'Garage', 'ratio', 'bar'], cells) }
}

async function warmUp(server, transfer): Promise<void> {
  const body = randomBytes(transfer.sizeBytes)
  for (let at = 0; transfer.method === 'GET' && at < READ_COUNT; at++) {
    await call(signerOf(server), 'PUT', `/bench/read-${at}`, renewed(body))
  }
  await load(server, transfer, RUN_MS / 3)
}

/** Requests a second, and the server's processor time for each. */
async function load(server, { method, sizeBytes, clients }, durationMs: number) {
  const signer = signerOf(server)
  const bodies = Array.from({ length: clients }, () =>
    randomBytes(method === 'PUT' ? sizeBytes : 0),
  )
  const usedMs = () => Math.max(...server.pids.map(cpuMsOf))
  const [startMs, usedBeforeMs] = [performance.now(), usedMs()]
  let count = 0
  const client = async (body: Buffer) => {
    while (performance.now() - startMs < durationMs) {
      const number = count++
      if (method === 'PUT') await call(signer, method, `/bench/${uploads}`, renewed(body))
      else if ((await call(signer, method, `/bench/read-${number % READ_COUNT}`)) !== sizeBytes) {
        throw new Error('a download has another size')
      }
    }
  }
  await Promise.all(bodies.map(client))
  const rate = (1_000 * count) / (performance.now() - startMs)
  return { rate, cpuMs: (usedMs() - usedBeforeMs) / count }
}

/** Both servers store equal blocks only once, so no two uploads share one. */
function renewed(body: Buffer): Buffer {
  uploads++
  for (let at = 0; at < body.length; at += 65_536) body.writeUInt32BE(uploads, at)
  return body
}

async function measureListing(server) {
  const keyOf = (at: number) => `${String(at % 100).padStart(2, '0')}/${at}`
  const fill = async (bucket: string, count: number) => {
    let signer = signerOf(server)
    await call(signer, 'PUT', `/${bucket}`)
    await concurrently(Array(count).keys(), 64, async (at) => {
      if (at % 50_000 === 0) {
        console.log(`filling ${bucket}: ${at} of ${count} objects`)
        signer = signerOf(server)
      }
      await call(signer, 'PUT', `/${bucket}/${keyOf(at)}`, Buffer.alloc(0))
    })
  }
  const compare = async (title: string, query: string) => {
    const page = (bucket: string) => async () => {
      const startMs = performance.now()
      await call(signerOf(server), 'GET', `/${bucket}?${query}`)
      return performance.now() - startMs
    }
    const pairs = await alternate(flags.quick ? 11 : 41, page('large'), page('small'))
    const [largeMs, smallMs] = ['ours', 'theirs'].map((side) => {
      return spreadOf(pairs.map((pair) => pair[side])).median
    })
    return { title, smallMs, largeMs, passed: largeMs / smallMs <= LISTING_BAR }
  }
  await fill('small', 1_000)
  await fill('large', LARGE_COUNT)
  const rows = [await compare('the first 1,000 keys', 'list-type=2')]

  // The first folders, so that a listing has to get past them.
  const deleted = Array.from(Array(LARGE_COUNT).keys()).filter((at) => at % 100 < 20)
  console.log(`deleting ${deleted.length} objects`)
  for (let at = 0; at < deleted.length; at += 1_000) {
    const objects = deleted
      .slice(at, at + 1_000)
      .map((it) => `<Object><Key>${keyOf(it)}</Key></Object>`)
    const body = Buffer.from(`<Delete>${objects.join('')}</Delete>`)
    await call(signerOf(server), 'POST', '/large?delete=', body)
  }
  rows.push(await compare(`the same after ${round(deleted.length)} deletes`, 'list-type=2'))
  // The small bucket has several folders in each scan; the large one takes a scan for each.
  const folders = await compare('50 folders', 'delimiter=%2F&list-type=2&max-keys=50')
  const cells = rows.map(({ title, smallMs, largeMs, passed }) => {
    return [title, `${round(smallMs)} ms`, `${round(largeMs)} ms`, verdict(passed)]
  })
  cells.push([folders.title, `${round(folders.smallMs)} ms`, `${round(folders.largeMs)} ms`, ''])
  const heads = ['a page of', '1,000 objects', `${round(LARGE_COUNT)} objects`, `${LISTING_BAR}×`]
  return { rows, text: table(heads, cells) }
}

function signerOf({ endpoint, credentials }): Signer {
  return new Signer(endpoint, credentials)
}

/** Resolves with the size of the answer, which has to be 200. */
async function call(signer: Signer, method: string, target: string, body?: Buffer) {
  const { sent, answer } = signer.begin(method, target, {}, agent)
  sent.end(body)
  const response = await answer
  if (response.statusCode !== 200) {
    throw new Error(`${method} ${target}: ${Buffer.concat(await response.toArray())}`)
  }
  let sizeBytes = 0
  response.on('data', ({ length }) => {
    sizeBytes += length
  })
  await new Promise((resolve, reject) => response.on('end', resolve).on('error', reject))
  return sizeBytes
}
