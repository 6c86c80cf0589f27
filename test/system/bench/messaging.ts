/**
 * `messaging` beside Apache Kafka, measured with Kafka's own tools and records of 1 KB. Kafka has
 * the settings of its start script, and syncs every write as Aether does.
 *
 *     npm run bench -- messaging [--quick] [--only rates|deploy|kill] [--json report.json]
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { readRecord } from '../../../src/platform/runner/record.disk.ts'
import { aether as runAether } from '../../cli/fixture.ts'
import {
  endProgram,
  KAFKA_VERSION,
  KafkaTools,
  kafkaClassPath,
  startKafka,
  takesLogins,
} from '../../messaging/kafka/apache-kafka.ts'
import { KafkaSite } from '../../messaging/kafka/kafka-site.ts'
import { NODES, until } from '../../platform/cluster/site.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer } from '../../support/fixture/server.ts'
import { Maven } from '../clients/maven.ts'
import { alternate, FLAGS, type Pair, type Running, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { cpuMsOf, residentPeakBytesOf } from './process.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'

const PARTS = ['rates', 'deploy', 'kill']
const { values: flags } = parseArgs({
  options: { ...FLAGS, only: { type: 'string', multiple: true, default: PARTS } },
})

const PAIRS = flags.quick ? 1 : 3
const RECORDS = flags.quick ? 30_000 : 150_000
const BARS = { produce: 0.6, consume: 0.5, memory: 0.25, deploy: 1.5, pauseMs: 5_000 }

/** As `kafka-server-start.sh` sets them. */
const BROKER_JVM = ['-Xms1g', '-Xmx1g', '-XX:+UseG1GC', '-XX:MaxGCPauseMillis=20']
const TOOL_JVM = ['-Xmx512m', '-XX:+UseSerialGC']

const PRODUCE = 'ProducerPerformance --record-size 1000 --throughput -1'

type Row = { name: string; aether: string; kafka: string; result: string; bar: string; ok: boolean }

process.exitCode = await runBench({
  flags,
  packages: { java: 'default-jdk-headless', mvn: 'maven' },
  lack: () => unknownName(flags.only, PARTS),
  machine: () => ({ ...describeMachine(), kafka: `Kafka ${KAFKA_VERSION}` }),
  async measure(scratch, running) {
    const rows: Row[] = []
    if (flags.only.some((part) => part !== 'kill')) {
      const brokers = await startBrokers(scratch, running)
      if (flags.only.includes('rates')) rows.push(...(await measureRates(brokers)))
      if (flags.only.includes('deploy')) rows.push(await measureDeploy(scratch, brokers))
      await Promise.all(running.splice(0).map((each) => each.close()))
    }
    if (flags.only.includes('kill')) rows.push(await measureKills(running))
    const cells = rows.map(({ ok, ...row }) => [...Object.values(row), verdict(ok)])
    const text = table(['', 'Aether', 'Kafka', 'result', 'bar', ''], cells)
    return { passed: rows.every(({ ok }) => ok), text, report: { rows } }
  },
})

async function startBrokers(scratch: string, running: Running) {
  const classPath = await kafkaClassPath()
  const options = { properties: ['acks=all'], jvmFlags: TOOL_JVM }
  const settings = ['log.flush.interval.messages=1']
  const kafka = await startKafka(scratch, { settings, jvmFlags: BROKER_JVM })
  running.push(kafka)

  const cwd = join(scratch, 'aether')
  const port = await freePort()
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'aether.toml'), `[services.messaging]\nport = ${port}\n`)
  writeFileSync(
    join(cwd, 'a.toml'),
    '[blueprint]\nname = "a"\nrequires = ["messaging"]\n[slices]\n',
  )
  const server = await startServer({ cwd, data: join(cwd, 'data') })
  running.push({
    async close() {
      process.kill(server.pid, 'SIGINT')
      await server.exited
    },
  })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
  await runAether(['infra', 'install', 'messaging'], { env, cwd })
  await runAether(['blueprint', 'apply', 'a.toml'], { env, cwd })
  const access = { host: '127.0.0.1', port, username: 'a', password: server.token }
  await until(() => takesLogins(access))
  return {
    url: server.url,
    // The runner, and so the service, are children of the node.
    ours: { tools: new KafkaTools(classPath, scratch, [access], options), pid: server.pid },
    theirs: { tools: new KafkaTools(classPath, scratch, [kafka.access], options), pid: kafka.pid },
    runnerPid: readRecord(server.data).runner.pid,
  }
}

type Brokers = Awaited<ReturnType<typeof startBrokers>>

async function measureRates({ ours, theirs, runnerPid }: Brokers): Promise<Row[]> {
  /** In records a second, which `figure` finds in what the tool prints. */
  async function compare(
    name: 'produce' | 'consume',
    line: (pair: number) => string,
    figure: RegExp,
  ) {
    const measure = (side: Brokers['ours'], label: string) => async (pair: number) => {
      const cpuBeforeMs = cpuMsOf(side.pid)
      const { output } = await side.tools.run(line(pair))
      const rate = Number(figure.exec(output)?.[1])
      if (!(rate > 0) || /Exception|WARNING: Exiting/.test(output)) throw new Error(output)
      const cpuMs = cpuMsOf(side.pid) - cpuBeforeMs
      console.log(`${name}, ${label}: ${round(rate)} records/s, ${cpuMs} ms of the broker's CPU`)
      return rate
    }
    const pairs = await alternate(PAIRS, measure(ours, 'Aether'), measure(theirs, 'Kafka'))
    const ratio = spreadOf(pairs.map((pair) => pair.ours / pair.theirs))
    return {
      name: `${name}, records/s`,
      aether: round(medianOf(pairs, 'ours')),
      kafka: round(medianOf(pairs, 'theirs')),
      result: ratioText(ratio),
      bar: `≥ ${times(BARS[name])}`,
      ok: asPrinted(ratio) >= BARS[name],
    }
  }

  const produced = await compare(
    'produce',
    () => `${PRODUCE} --topic rates --num-records ${RECORDS}`,
    new RegExp(`^${RECORDS} records sent, ([\\d.]+) records/sec.* 50th`, 'm'),
  )
  // The last column leaves out the time for joining the group.
  const consumed = await compare(
    'consume',
    (pair) => `ConsumerPerformance --topic rates --group g${pair} --num-records ${PAIRS * RECORDS}`,
    /, ([\d.]+)\s*$/,
  )
  const [whole, service, kafka] = [ours.pid, runnerPid, theirs.pid].map(residentPeakBytesOf)
  const megabytes = (bytes: number) => round(bytes / 2 ** 20)
  const memory = {
    name: 'peak memory, MiB',
    aether: `${megabytes(whole)} (${megabytes(whole - service)} of it the node)`,
    kafka: megabytes(kafka),
    result: times(whole / kafka),
    bar: `≤ ${times(BARS.memory)}`,
    ok: whole / kafka <= BARS.memory,
  }
  return [produced, consumed, memory]
}

/** Always deploys to Aether. A producer to Kafka shows what the shared cores alone cost. */
async function measureDeploy(scratch: string, { url, ours, theirs }: Brokers): Promise<Row> {
  const maven = new Maven(scratch, url)
  await maven.fetchPlugins()
  const repository = maven.localRepository()
  let version = 0
  async function deployMs(beside: string): Promise<number> {
    const pom = maven.pom({ artifactId: 'library', version: `1.${version++}` })
    const project = maven.project({ 'pom.xml': pom })
    const startMs = performance.now()
    const { code, output } = await maven.mvn(project, ['deploy'], repository)
    if (code !== 0) throw new Error(output)
    const tookMs = performance.now() - startMs
    console.log(`mvn deploy ${beside}: ${round(tookMs)} ms`)
    return tookMs
  }
  async function medianMs(beside: string): Promise<number> {
    const samples = []
    while (samples.length < PAIRS) samples.push(await deployMs(beside))
    return spreadOf(samples).median
  }
  async function besideMs({ tools }: Brokers['ours'], label: string): Promise<number> {
    const { promise: isRunning, resolve } = Promise.withResolvers()
    const producer = tools.start(`${PRODUCE} --topic load --num-records 100000000`, resolve)
    try {
      await isRunning
      return await medianMs(`beside a producer to ${label}`)
    } finally {
      await endProgram(producer, 'SIGKILL')
    }
  }

  await deployMs('to warm up')
  const aloneMs = await medianMs('alone')
  const [oursMs, theirsMs] = [await besideMs(ours, 'Aether'), await besideMs(theirs, 'Kafka')]
  return {
    name: `mvn deploy beside a producer, ms (${round(aloneMs)} alone)`,
    aether: round(oursMs),
    kafka: round(theirsMs),
    result: times(oursMs / aloneMs),
    bar: `≤ ${times(BARS.deploy)}`,
    ok: oursMs / aloneMs <= BARS.deploy,
  }
}

/** The longest time without an acknowledgement, while each of three nodes loses its power in turn. */
async function measureKills(running: Running): Promise<Row> {
  const cluster = new KafkaSite()
  running.push(cluster)
  await cluster.start(NODES)
  const brokers = NODES.map((id) => cluster.access(id))
  const tools = new KafkaTools(await kafkaClassPath(), cluster.site.directory, brokers, {
    properties: ['retries=2147483647'],
  })
  let lastMs: number | undefined
  let pauseMs = 0
  const producer = tools.start('VerifiableProducer --topic kill --throughput 100', (line) => {
    const { name, timestamp } = JSON.parse(line)
    if (name !== 'producer_send_success') return
    pauseMs = Math.max(pauseMs, timestamp - (lastMs ?? timestamp))
    lastMs = timestamp
  })
  running.push({ close: () => endProgram(producer, 'SIGKILL') })
  const flowing = (sinceMs: number) => until(() => lastMs > sinceMs + 2_000)
  const pausesMs = []
  for (const id of flags.quick ? NODES.slice(0, 1) : NODES) {
    await flowing(Date.now())
    pauseMs = 0
    await cluster.site.switchOff(id)
    await flowing(Date.now())
    console.log(`${id} is killed: writes pause for ${pauseMs} ms`)
    pausesMs.push(pauseMs)
    await cluster.site.restore()
    await cluster.serving()
  }
  const longestMs = Math.max(...pausesMs)
  return {
    name: 'pause after a kill, ms',
    aether: pausesMs.map(round).join(', '),
    kafka: '',
    result: round(longestMs),
    bar: `< ${round(BARS.pauseMs)}`,
    ok: longestMs < BARS.pauseMs,
  }
}

function medianOf(pairs: readonly Pair<number>[], side: keyof Pair<number>): number {
  return spreadOf(pairs.map((pair) => pair[side])).median
}
