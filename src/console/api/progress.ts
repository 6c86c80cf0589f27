import { JSON_LINES } from '../../base/json.ts'
import type { AdminProgress } from '../../slice/index.ts'
import { toast } from '../components/toast.tsx'
import { showNumber } from '../format.ts'
import { ApiError, NO_RESPONSE, type Problem } from './api-error.ts'

export type OnProgress = (progress: AdminProgress) => void

type Line = {
  readonly progress?: AdminProgress
  readonly problem?: Problem
  readonly result?: unknown
}

/**
 * Reads the result of a JSON response. A long-running call streams JSON lines instead, and its
 * progress lines go to `onProgress`, or are shown as toasts.
 */
export async function readResult(
  response: Response,
  onProgress: OnProgress = (progress) => toast(describeProgress(progress)),
): Promise<unknown> {
  if (response.headers.get('Content-Type') !== JSON_LINES || response.body === null) {
    const text = await response.text()
    return text === '' ? undefined : JSON.parse(text)
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let partialLine = ''
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (partialLine + chunk.value).split('\n')
    partialLine = lines.pop() ?? ''
    for (const line of lines.filter(Boolean)) {
      const { progress, problem, result }: Line = JSON.parse(line)
      if (problem !== undefined) throw new ApiError(problem)
      if (progress === undefined) return result
      onProgress(progress)
    }
  }
  throw new ApiError(NO_RESPONSE)
}

export function describeProgress({ message, done, total }: AdminProgress): string {
  const counts = [done, total].filter((count) => count !== undefined)
  return `${message}… ${counts.map(showNumber).join(' of ')}`
}
