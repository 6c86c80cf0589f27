import { parseBytes } from '../../base/quantity.ts'

const MB = 1_024 * 1_024

/**
 * Returns JVM options that make a program start fast and stay within `memoryBytes`. Command-line
 * options override JAVA_TOOL_OPTIONS, so an option is omitted if one of `userOptions` has the same
 * purpose.
 */
export function jvmOptions(
  memoryBytes: number,
  version: number,
  userOptions: readonly string[],
): readonly string[] {
  const memoryMb = Math.floor(memoryBytes / MB)
  const hasAgent = userOptions.some((option) => option.startsWith('-javaagent:'))
  const nonHeapMb = NON_HEAP_MB + (hasAgent ? AGENT_MB : 0)
  const leftoverMb = Math.min(memoryMb - nonHeapMb, memoryMb * HEAP_SHARE_MAX)
  const heapMb = Math.floor(Math.max(leftoverMb, memoryMb * HEAP_SHARE_MIN))
  const options: string[] = []
  const add = (candidate: string, samePurpose = sameOptionPattern(candidate)) => {
    if (!userOptions.some((option) => samePurpose.test(option))) options.push(candidate)
  }
  // Without a cgroup, Java would size itself from the machine's total memory.
  add(`-XX:MaxRAM=${memoryMb}m`)
  // Java rejects a maximum heap size below the initial size.
  const userInitialMb = parseLastSizeMb(userOptions, INITIAL_HEAP) ?? 0
  const maxMb = Math.max(heapMb, Math.ceil(userInitialMb))
  add(`-Xmx${maxMb}m`, MAX_HEAP_CHOICE)
  // The heap starts small and grows as needed.
  const userMaxMb = parseLastSizeMb(userOptions, MAX_HEAP) ?? heapMb
  const initialMb = Math.floor(Math.min(INITIAL_HEAP_MB, heapMb, userMaxMb))
  add(`-Xms${initialMb}m`, INITIAL_HEAP_CHOICE)
  // Other collectors pay off only with heaps of gigabytes, and need extra memory and threads.
  if (heapMb < LARGE_HEAP_MB) add('-XX:+UseSerialGC', COLLECTOR_CHOICE)
  // The default of 240 MB is too much for a small instance. Typical services use about 30 MB.
  if (memoryMb < LARGE_INSTANCE_MB) add('-XX:ReservedCodeCacheSize=64m', CODE_CACHE_CHOICE)
  // With the default size, class loading alone triggers several garbage collections at startup.
  add('-XX:MetaspaceSize=64m')
  // The optimizing compiler spends half of the startup time on code that runs only at startup, so
  // its thresholds are raised tenfold. In a tiny instance it is disabled, since it would use a
  // large share of the memory.
  if (memoryMb <= TINY_INSTANCE_MB) add('-XX:TieredStopAtLevel=1', COMPILER_CHOICE)
  else for (const threshold of RAISED_JIT_THRESHOLDS) add(threshold)
  // After an OutOfMemoryError, a restart is better than continuing with dead threads.
  add('-XX:+ExitOnOutOfMemoryError', /^-XX:([+-]Exit|\+Crash)OnOutOfMemoryError$/)
  // A newer Java would fail to start if it has removed one of these options.
  if (version > NEWEST_TESTED_VERSION) options.unshift('-XX:+IgnoreUnrecognizedVMOptions')
  return options
}

/** Returns a `-D` option for each property that has a value and is not set in `userOptions`. */
export function systemProperties(
  properties: Readonly<Record<string, string | undefined>>,
  userOptions: readonly string[],
): readonly string[] {
  return Object.entries(properties).flatMap(([name, value]) => {
    const isSet = userOptions.some((option) => option.startsWith(`-D${name}=`))
    return value === undefined || isSet ? [] : `-D${name}=${value}`
  })
}

/**
 * Returns the JVM options that the user has set in `env`, in the order in which Java applies them.
 * References to option files are expanded if the file is in `files`.
 */
export function userJvmOptions(
  env: Readonly<Record<string, string>>,
  version: number,
  files: ReadonlyMap<string, string> = new Map(),
): readonly string[] {
  // `JDK_JAVA_OPTIONS` was added in Java 9.
  const launcherVariables = version >= 9 ? ['JDK_JAVA_OPTIONS'] : []
  const names = ['JAVA_TOOL_OPTIONS', ...launcherVariables, '_JAVA_OPTIONS']
  return names
    .flatMap((name) => splitOptions(env[name] ?? ''))
    .flatMap((option) => {
      const [, path = ''] = /^(?:@|-XX:VMOptionsFile=)(?:\.\/)?(.+)$/.exec(option) ?? []
      const text = files.get(path)
      if (text === undefined) return option
      const withoutComments = text.replace(/(^|\s)#.*/g, '')
      return splitOptions(withoutComments)
    })
}

/** Splits options at white space outside quotes, and removes the quotes. */
function splitOptions(text: string): readonly string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}

/** Reports whether the user has configured class data sharing. */
export function configuresClassSharing(userOptions: readonly string[]): boolean {
  const sharing =
    /^-Xshare|^-XX:\+?(\w*SharedArchive|SharedClassList|DumpLoaded|ArchiveClasses|AOT)/
  return userOptions.some((option) => sharing.test(option))
}

/** The options with which a class archive is built, and with which Java has to accept it. */
export type ObjectLayout = { readonly dump: readonly string[]; readonly check: readonly string[] }

/**
 * Selects the options that change the layout of objects from all of a program's options. Java
 * rejects an archive with another layout, and then shares not even its own classes.
 */
export function objectLayoutOf(options: readonly string[]): ObjectLayout {
  const layout = options.filter((option) => LAYOUT_CHOICE.test(option))
  const zgc = options.filter((option) => option === '-XX:+UseZGC')
  const heapMb = parseLastSizeMb(options, MAX_HEAP) ?? parseLastSizeMb(options, MAX_RAM) ?? 0
  // Java decides the limit, which is a little lower, so such a heap is a part of the check.
  const isNearLimit = heapMb >= COMPRESSED_HEAP_MAX_MB - 1_024
  const heap = isNearLimit ? options.filter((option) => MAX_HEAP_CHOICE.test(option)) : []
  const hasWidePointers = zgc.length > 0 || heapMb >= COMPRESSED_HEAP_MAX_MB
  return {
    dump: hasWidePointers ? [...layout, '-XX:-UseCompressedOops'] : layout,
    check: [...layout, ...zgc, ...heap],
  }
}

const LAYOUT_CHOICE =
  /^-XX:(ObjectAlignmentInBytes=|[+-](UseCompactObjectHeaders|UseCompressed(Oops|ClassPointers)|CompactStrings|UnlockExperimentalVMOptions)$)/

/** The heap size from which Java cannot compress its pointers. */
const COMPRESSED_HEAP_MAX_MB = 32 * 1_024

/** Returns a pattern that matches the same `-XX:Name=…` option with any value. */
function sameOptionPattern(option: string): RegExp {
  return new RegExp(`^${option.split('=')[0]}=`)
}

/** Returns the size given by the last matching option, in megabytes. */
function parseLastSizeMb(userOptions: readonly string[], option: RegExp): number | undefined {
  const size = userOptions.flatMap((it) => option.exec(it)?.[1] ?? []).at(-1)
  const bytes = size === undefined ? undefined : parseBytes(size)
  return bytes === undefined ? undefined : bytes / MB
}

/** Non-heap memory of a typical service: classes, compiled code, threads and buffers. */
const NON_HEAP_MB = 192

/** Additional non-heap memory with a Java agent, which loads and rewrites thousands of classes. */
const AGENT_MB = 96

/** Bounds on the heap's share of the memory limit. Within them it gets all but the non-heap memory. */
const HEAP_SHARE_MIN = 0.4
const HEAP_SHARE_MAX = 0.75

const INITIAL_HEAP_MB = 32

/** Heap size from which Java chooses the garbage collector itself. */
const LARGE_HEAP_MB = 2_048

/** Memory limit from which the code cache keeps its default size. */
const LARGE_INSTANCE_MB = 1_024

/** Memory limit up to which the optimizing compiler is disabled. */
const TINY_INSTANCE_MB = 256

const CODE_CACHE_CHOICE = /^-XX:\w+Code(Cache|Heap)Size=/
const COMPILER_CHOICE = /^-XX:[+-]?Tiered(StopAtLevel|Compilation)/

const MAX_HEAP = /^(?:-Xmx|-XX:MaxHeapSize=)(.+)$/
const MAX_RAM = /^-XX:MaxRAM=(.+)$/
const INITIAL_HEAP = /^(?:-Xms|-XX:(?:Initial|Min)HeapSize=)(.+)$/
const MAX_HEAP_CHOICE = /^-Xmx|^-XX:(MaxHeapSize|MaxRAM(Percentage|Fraction)?)=/
/**
 * Options that affect the initial heap size, including the young generation, which must fit in it.
 */
const INITIAL_HEAP_CHOICE = /^-Xm[sn]|^-XX:((Initial|Min)HeapSize|InitialRAM\w+|NewSize)=/
const COLLECTOR_CHOICE =
  /^-XX:(-UseSerial|\+Use(Serial|Parallel|ParallelOld|ParNew|ConcMarkSweep|G1|Z|Shenandoah|Epsilon))GC$/

/**
 * JIT thresholds, several times the defaults. Compiled code takes memory, and much of the code that
 * runs at startup is not worth compiling.
 */
const RAISED_JIT_THRESHOLDS = [
  '-XX:Tier3InvocationThreshold=1000',
  '-XX:Tier3MinInvocationThreshold=500',
  '-XX:Tier3CompileThreshold=4000',
  '-XX:Tier4InvocationThreshold=50000',
  '-XX:Tier4MinInvocationThreshold=6000',
  '-XX:Tier4CompileThreshold=150000',
  '-XX:Tier4BackEdgeThreshold=400000',
]

/** The newest Java version that all options were tested with. */
const NEWEST_TESTED_VERSION = 25
