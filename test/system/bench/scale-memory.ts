/** The memory of a node during some work. Linux keeps a peak only of both kinds together. */
import { existsSync } from 'node:fs'
import { anonymousBytesOf, mappedBytesOf } from './process.ts'

/** `ownMB` is RssAnon, which a limit on memory must leave room for. `mappedMB` is RssFile. */
export type Memory = { readonly ownMB: number; readonly mappedMB: number }

/** A node gives memory back in seconds, so no peak passes between two samples. */
const SAMPLE_MS = 50

export function memoryOf(pid: number): Memory {
  return { ownMB: anonymousBytesOf(pid) / 1e6, mappedMB: mappedBytesOf(pid) / 1e6 }
}

export function mostOf(all: readonly Memory[]): Memory {
  const most = (key: keyof Memory) => Math.max(...all.map((each) => each[key]))
  return { ownMB: most('ownMB'), mappedMB: most('mappedMB') }
}

export async function withPeak<T>(pid: number, work: () => Promise<T>) {
  let peak = memoryOf(pid)
  const sample = () => {
    peak = mostOf([peak, memoryOf(pid)])
  }
  // If the process ends, `work` says so.
  const timer = setInterval(() => existsSync(`/proc/${pid}/fd/0`) && sample(), SAMPLE_MS)
  try {
    const result = await work()
    sample()
    return { result, peak }
  } finally {
    clearInterval(timer)
  }
}
