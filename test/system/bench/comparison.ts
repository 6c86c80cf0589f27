import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../../../src/base/bytes.ts'
import { metadataNaming } from '../../maven/protocol/client.ts'
import { startAether } from './aether.ts'
import { alternate } from './bench.ts'
import { deployRun, pomOf, REQUESTS_PER_DEPLOY, USUAL_PACE } from './deploy.ts'
import { startNginx } from './nginx.ts'
import { type Contender, store, untilQuiet, verify } from './server.ts'
import { type Load, type Measured, measureLoad } from './wrk.ts'

const KiB = 1_024
const MiB = 1_024 * KiB

/** A rate of ours held against the same rate of a peer, both with default settings. */
export type Comparison = {
  readonly name: string
  readonly title: string
  readonly unit: string
  readonly peer: 'nginx' | 'Nexus'
  /** The least acceptable ratio. */
  readonly bar: number
  readonly cacheBytesMax?: number
  /** Called once; what it returns measures one run on one server. */
  prepare(scratch: string, servers: readonly Contender[]): Promise<Workload>
}

type Workload = {
  rate(measured: Measured): number
  /** `run` is never used twice on one server. */
  begin(server: Contender, run: number, durationS: number): Promise<Load>
  /** After the run: checks answers. */
  end(server: Contender, run: number): Promise<void>
}

export type Pair = { readonly aether: Sample; readonly peer: Sample; readonly ratio: number }
export type Sample = Measured & { readonly rate: number }

export type PairOptions = {
  /** Runs of our server before the first pair. */
  readonly warmRuns: number
  readonly pairs: number
  readonly durationS: number
  /** For our server. */
  readonly nodeFlags: readonly string[]
  /** One for all comparisons, since it takes a minute to start. */
  readonly nexus: () => Promise<Contender>
}

const REPOSITORY = '/repository/releases/bench'
const GROUP = '/repository/public/bench'

const POM = {
  title: 'GET a 3 KB POM through a group',
  unit: 'req/s',
  prepare: (_, servers) => getting(servers, 'pom', Buffer.from(pomOf('bench', 'pom', '1.0'))),
} satisfies Partial<Comparison>

const JAR = {
  title: 'GET a 1 MB jar through a group',
  unit: 'MB/s',
  prepare: (_, servers) => getting(servers, 'jar', randomBytes(MiB)),
} satisfies Partial<Comparison>

const DEPLOY = {
  title: 'mvn deploy: 9 PUT and 1 GET',
  unit: 'deploys/s',
  prepare: (scratch) => deploying(scratch, USUAL_PACE.artifacts),
} satisfies Partial<Comparison>

/** Nexus would not finish a version of more artifacts within a run. */
const NEXUS_ARTIFACTS = 64
const NEXUS_DEPLOYS_PER_SECOND_MAX = 400

export const COMPARISONS: readonly Comparison[] = [
  { ...POM, name: 'pom', peer: 'nginx', bar: 0.8 },
  { ...JAR, name: 'jar', peer: 'nginx', bar: 1 },
  {
    name: 'large',
    title: 'GET a 50 MB jar, outside the cache',
    unit: 'MB/s',
    peer: 'nginx',
    bar: 0.8,
    cacheBytesMax: 16 * MiB,
    prepare: (_, servers) => getting(servers, 'jar', randomBytes(50 * MiB)),
  },
  {
    name: 'put',
    title: 'PUT a 1 MB jar, hashed and synced; nginx unsynced',
    unit: 'req/s',
    peer: 'nginx',
    bar: 0.5,
    prepare: putting,
  },
  { ...DEPLOY, name: 'deploy', peer: 'nginx', bar: 0.5 },
  { ...POM, name: 'nexus-pom', peer: 'Nexus', bar: 12 },
  { ...JAR, name: 'nexus-jar', peer: 'Nexus', bar: 4 },
  {
    ...DEPLOY,
    name: 'nexus-deploy',
    peer: 'Nexus',
    bar: 6,
    prepare: (scratch) => deploying(scratch, NEXUS_ARTIFACTS),
  },
]

/** The JVM compiles for about a minute of load on one core, which is four times as long as V8. */
const NEXUS_WARM_FACTOR = 4

/**
 * Runs the alternating pairs of one comparison on a node of its own. Leaves its files below
 * `scratchRoot`, since deleting them would burden the next comparison.
 */
export async function compare(
  comparison: Comparison,
  scratchRoot: string,
  options: PairOptions,
): Promise<readonly Pair[]> {
  const scratch = await mkdtemp(join(scratchRoot, `${comparison.name}-`))
  const started: Contender[] = []
  try {
    const { cacheBytesMax } = comparison
    const [ours, theirs] = [join(scratch, 'aether'), join(scratch, 'nginx')]
    for (const directory of [ours, theirs]) mkdirSync(directory)
    const { nodeFlags } = options
    const aether = await startAether({ directory: ours, nodeFlags, cacheBytesMax })
    started.push(aether)
    const isNexus = comparison.peer === 'Nexus'
    const peer = isNexus ? await options.nexus() : await startNginx({ directory: theirs })
    if (!isNexus) started.push(peer)
    const workload = await comparison.prepare(scratch, [aether, peer])
    const peerWarmS = options.durationS * (isNexus ? NEXUS_WARM_FACTOR * options.warmRuns : 1)
    return await runPairs(workload, aether, peer, { ...options, scratch, peerWarmS })
  } finally {
    await Promise.all(started.map((server) => server.stop()))
  }
}

async function runPairs(
  workload: Workload,
  aether: Contender,
  peer: Contender,
  options: PairOptions & { scratch: string; peerWarmS: number },
): Promise<readonly Pair[]> {
  let run = 0
  const measure = async (server: Contender, durationS = options.durationS): Promise<Sample> => {
    run += 1
    const load = await workload.begin(server, run, durationS)
    // Nobody pays for the writes of the run before.
    execFileSync('sync', ['-f', options.scratch])
    const measured = await measureLoad(server, load, durationS)
    await untilQuiet(server)
    await workload.end(server, run)
    return { ...measured, rate: workload.rate(measured) }
  }
  await measure(peer, options.peerWarmS)
  for (let warm = 0; warm < options.warmRuns; warm++) await measure(aether)
  const pairs = await alternate(
    options.pairs,
    () => measure(aether),
    () => measure(peer),
  )
  return pairs.map(({ ours, theirs }) => {
    return { aether: ours, peer: theirs, ratio: ours.rate / theirs.rate }
  })
}

async function getting(
  servers: readonly Contender[],
  extension: string,
  body: Buffer,
): Promise<Workload> {
  // Each kind of file is an artifact of its own, since one Nexus gets them all.
  const file = `${extension}/1.0/${extension}-1.0.${extension}`
  const path = `${GROUP}/${file}`
  const metadata = utf8(metadataNaming('1.0'))
  for (const server of servers) {
    await store(server, `${REPOSITORY}/${file}`, body)
    await store(server, `${REPOSITORY}/${extension}/maven-metadata.xml`, metadata)
    await verify(server, path, body)
  }
  const isSmall = body.length < 64 * KiB
  return {
    rate: (measured) => (isSmall ? measured.requestsPerSecond : measured.bytesPerSecond / 1e6),
    begin: async () => ({ script: 'get', path }),
    end: (server) => verify(server, path, body),
  }
}

async function putting(scratch: string): Promise<Workload> {
  /** Versions are spread over this many artifacts, as builds of many modules do. */
  const artifacts = 64
  const body = randomBytes(MiB)
  const bodyPath = join(scratch, 'body')
  writeFileSync(bodyPath, body)
  return {
    rate: (measured) => measured.requestsPerSecond,
    async begin(_, run) {
      const path = `${REPOSITORY}/put`
      return { script: 'put', path, args: [path, String(run), bodyPath, String(artifacts)] }
    },
    async end(server, run) {
      const sent = Buffer.from(body)
      sent.write(String(run).padStart(6, '0') + String(artifacts).padStart(10, '0'))
      const version = `${run}.${artifacts}`
      await verify(server, `${REPOSITORY}/put/a0/${version}/a0-${version}.jar`, sent)
      await server.discard(`${REPOSITORY}/put`)
    },
  }
}

async function deploying(scratch: string, artifacts: number): Promise<Workload> {
  const runs = new Map<number, ReturnType<typeof deployRun>>()
  return {
    rate: (measured) => measured.requestsPerSecond / REQUESTS_PER_DEPLOY,
    async begin(server, run, durationS) {
      const deploysPerSecondMax =
        server.name === 'Nexus' ? NEXUS_DEPLOYS_PER_SECOND_MAX : USUAL_PACE.deploysPerSecondMax
      const made = deployRun(scratch, `deploy${run}`, durationS, { artifacts, deploysPerSecondMax })
      runs.set(run, made)
      await made.seed(server)
      return made.load
    },
    async end(server, run) {
      await runs.get(run)?.verify(server)
      runs.delete(run)
    },
  }
}
