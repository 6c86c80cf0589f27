import { parseBytes } from '../../base/quantity.ts'

const MB = 1_024 * 1_024

/**
 * Options that make a program start fast and stay within `memoryBytes`. Those on the command line
 * override JAVA_TOOL_OPTIONS, so each is left out if one of the user's `own` has the same purpose.
 */
export function jvmOptions(
  memoryBytes: number,
  version: number,
  own: readonly string[],
): readonly string[] {
  const memoryMb = Math.floor(memoryBytes / MB)
  const heapMb = Math.floor(
    Math.max(memoryMb * 0.4, Math.min(memoryMb * 0.75, memoryMb - BESIDE_HEAP_MB)),
  )
  const options: string[] = []
  const add = (ours: string, samePurpose = sameName(ours)) => {
    if (!own.some((option) => samePurpose.test(option))) options.push(ours)
  }
  // Without a control group, Java would take percentages of the machine's memory.
  add(`-XX:MaxRAM=${memoryMb}m`)
  // Java refuses a maximum below the initial size.
  add(`-Xmx${Math.max(heapMb, Math.ceil(megabytesOf(own, INITIAL_HEAP) ?? 0))}m`, MAX_HEAP_CHOICE)
  // The heap begins small and grows as needed.
  const initialMb = Math.floor(
    Math.min(INITIAL_HEAP_MB, heapMb, megabytesOf(own, MAX_HEAP) ?? heapMb),
  )
  add(`-Xms${initialMb}m`, INITIAL_HEAP_CHOICE)
  // The others pay off with heaps of gigabytes, and take memory and threads of their own.
  if (heapMb < 2_048) add('-XX:+UseSerialGC', COLLECTOR)
  // Of 240 MB, which a small instance does not have; services use some 30.
  if (memoryMb < 1_024) add('-XX:ReservedCodeCacheSize=64m', /^-XX:\w+Code(Cache|Heap)Size=/)
  // Otherwise each start collects garbage several times just because classes are loaded.
  add('-XX:MetaspaceSize=64m')
  // Half of a start is work of the optimising compiler for code that runs only then. It gets what
  // is ten times as hot; and nothing where its own memory would be a large part of all.
  if (memoryMb <= 256) add('-XX:TieredStopAtLevel=1', /^-XX:[+-]?Tiered(StopAtLevel|Compilation)/)
  else for (const threshold of COMPILED_LATER) add(threshold)
  // The program restarts instead of continuing with dead threads.
  add('-XX:+ExitOnOutOfMemoryError', /^-XX:([+-]Exit|\+Crash)OnOutOfMemoryError$/)
  // A newer Java would refuse to start with an option that it has dropped.
  if (version > KNOWN_VERSION) options.unshift('-XX:+IgnoreUnrecognizedVMOptions')
  return options
}

/**
 * The options that Java takes from these variables, in the order in which it applies them. Files
 * of options are followed if they are among the instance's `files`.
 */
export function ownOptions(
  env: Readonly<Record<string, string>>,
  version: number,
  files: ReadonlyMap<string, string> = new Map(),
): readonly string[] {
  const names = ['JAVA_TOOL_OPTIONS', ...(version > 8 ? ['JDK_JAVA_OPTIONS'] : []), '_JAVA_OPTIONS']
  return names
    .flatMap((name) => splitOptions(env[name] ?? ''))
    .flatMap((option) => {
      const [, path = ''] = /^(?:@|-XX:VMOptionsFile=)(?:\.\/)?(.+)$/.exec(option) ?? []
      const text = files.get(path)
      return text === undefined ? option : splitOptions(text.replace(/(^|\s)#.*/g, ''))
    })
}

/** At white space outside of quotes. */
function splitOptions(text: string): readonly string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}

/** Whether the user has options of their own for shared class data. */
export function sharesClassesItself(own: readonly string[]): boolean {
  const sharing =
    /^-Xshare|^-XX:\+?(\w*SharedArchive|SharedClassList|DumpLoaded|ArchiveClasses|AOT)/
  return own.some((option) => sharing.test(option))
}

/** Matches `-XX:Name=…` with any value. */
function sameName(option: string): RegExp {
  return new RegExp(`^${option.split('=')[0]}=`)
}

/** The size in the last option that matches. */
function megabytesOf(own: readonly string[], option: RegExp): number | undefined {
  const size = own.flatMap((it) => option.exec(it)?.[1] ?? []).at(-1)
  const bytes = size === undefined ? undefined : parseBytes(size)
  return bytes === undefined ? undefined : bytes / MB
}

/** Classes, compiled code, threads and buffers of a service of usual size. */
const BESIDE_HEAP_MB = 192

const INITIAL_HEAP_MB = 32

const MAX_HEAP = /^(?:-Xmx|-XX:MaxHeapSize=)(.+)$/
const INITIAL_HEAP = /^(?:-Xms|-XX:(?:Initial|Min)HeapSize=)(.+)$/
const MAX_HEAP_CHOICE = /^-Xmx|^-XX:(MaxHeapSize|MaxRAM(Percentage|Fraction)?)=/
/** With the young generation, which has to fit into the initial heap. */
const INITIAL_HEAP_CHOICE = /^-Xm[sn]|^-XX:((Initial|Min)HeapSize|InitialRAM\w+|NewSize)=/
const COLLECTOR =
  /^-XX:(-UseSerial|\+Use(Serial|Parallel|ParallelOld|ParNew|ConcMarkSweep|G1|Z|Shenandoah|Epsilon))GC$/

/**
 * Several times what they are by default. What is compiled at all takes memory, of which a start
 * has no use for much.
 */
const COMPILED_LATER = [
  '-XX:Tier3InvocationThreshold=1000',
  '-XX:Tier3MinInvocationThreshold=500',
  '-XX:Tier3CompileThreshold=4000',
  '-XX:Tier4InvocationThreshold=50000',
  '-XX:Tier4MinInvocationThreshold=6000',
  '-XX:Tier4CompileThreshold=150000',
  '-XX:Tier4BackEdgeThreshold=400000',
]

/** The newest version with which all options were tried. */
const KNOWN_VERSION = 25
