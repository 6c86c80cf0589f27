/** Downloads the advisories on an administrator's request, and daily if that is enabled. */
import type { AdvisoryUpdate } from '../../../api-types/advisory-methods.ts'
import { DAY_MS } from '../../../base/duration.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import type { Remotes } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import type { AdvisoryStore } from './advisory-store.ts'
import { DOWNLOAD_KEY, type DownloadRecord } from './records.ts'
import type { SetUpdate, UpdateRun } from './set-update.ts'

/** Retry delay after a failed download, or after the downloading node has crashed. */
const RETRY_MS = 3_600_000

/** Time limit of a download, so that a very slow source cannot block other updates indefinitely. */
const DOWNLOAD_MS_MAX = 30 * 60_000

export type DownloadRequest = {
  readonly url: string
  readonly daily?: boolean | undefined
  readonly force?: boolean | undefined
}

export type SetDownloadOptions = {
  readonly advisories: AdvisoryStore
  readonly update: SetUpdate
  readonly remotes: Remotes
  readonly nowMs: () => number
}

/** Returns the URL for display. The query is removed, because it may contain a secret. */
export function urlWithoutQuery(url: string): string {
  const { origin, pathname } = new URL(url)
  return origin + pathname
}

export class SetDownload {
  readonly #options: SetDownloadOptions

  constructor(options: SetDownloadOptions) {
    this.#options = options
  }

  /**
   * Downloads and loads the advisories. A new URL is saved for later downloads only after a
   * success.
   */
  async download(
    request: DownloadRequest,
    run: UpdateRun,
  ): Promise<Result<AdvisoryUpdate, Refusal>> {
    const { url, daily } = request
    const { username, password } = new URL(url)
    if (username !== '' || password !== '') return err(WITH_CREDENTIALS)
    const updated = await this.#fetch(request, run)
    const attemptMs = this.#options.nowMs()
    if (!updated.ok) {
      const failure = updated.error.detail
      await this.#updateRecord((record) =>
        record?.url === url ? { ...record, attemptMs, failure } : undefined,
      )
      return updated
    }
    const saved = await this.#updateRecord((before) => {
      return { url, isDaily: daily ?? before?.isDaily ?? false, attemptMs }
    })
    if (!saved.ok) return saved
    const { failure: _, ...status } = updated.value.advisories
    return ok({
      ...updated.value,
      advisories: { ...status, isDaily: saved.value?.isDaily === true },
    })
  }

  /** Disables the daily download. Returns whether it was enabled. */
  async stopDaily(): Promise<Result<boolean, Refusal>> {
    const written = await this.#updateRecord((record) =>
      record?.isDaily ? { ...record, isDaily: false } : undefined,
    )
    return written.ok ? ok(written.value !== undefined) : written
  }

  /**
   * Runs the daily download if it is due and this node claims it first. Otherwise returns
   * undefined.
   */
  async downloadIfDue(signal: AbortSignal): Promise<Result<AdvisoryUpdate | undefined, Refusal>> {
    const { advisories, nowMs } = this.#options
    const claimed = await this.#updateRecord((download) => {
      // Use the absolute difference, because a stored time may come from a clock that was ahead.
      const elapsedMs = (timeMs: number) => Math.abs(nowMs() - timeMs)
      const isDue =
        download?.isDaily &&
        elapsedMs(download.attemptMs) >= RETRY_MS &&
        elapsedMs(advisories.records.set?.value.checkedMs ?? 0) >= DAY_MS
      return isDue ? { ...download, attemptMs: nowMs() } : undefined
    })
    if (!claimed.ok) return claimed
    if (claimed.value === undefined) return ok(undefined)
    return this.download({ url: claimed.value.url }, { signal })
  }

  async #fetch(
    { url, force }: DownloadRequest,
    run: UpdateRun,
  ): Promise<Result<AdvisoryUpdate, Refusal>> {
    const { advisories, update, remotes } = this.#options
    // Download unconditionally if the stored set cannot be loaded, even if the source is unchanged.
    const isIntact = (await advisories.current()).ok
    const set = advisories.records.set?.value
    const isConditional = isIntact && !force && set?.origin?.url === url
    const cachedSet = isConditional ? set : undefined
    const headers = cachedSet?.origin ? { 'if-none-match': cachedSet.origin.etag } : {}
    const { origin, pathname, search } = new URL(url)
    run.progress?.({ message: 'downloading advisories' })
    const response = await remotes.get({ url: origin }, pathname.slice(1) + search, headers)
    if (!response.ok) {
      return err(refusal('unavailable', `The server did not respond: ${response.error.reason}.`))
    }
    const { status, body, discard } = response.value
    try {
      if (status === 304 && cachedSet !== undefined) {
        return await update.confirm(cachedSet.archive.digest)
      }
      if (status !== 200) {
        return err(refusal('invalid', `The server responded with status ${status}.`))
      }
      const { etag } = response.value.headers
      const bytes = this.#untilDeadline(body, run)
      const exportOrigin = etag === undefined ? undefined : { url, etag }
      return await update.replace(
        { bytes, source: urlWithoutQuery(url), origin: exportOrigin, force },
        run,
      )
    } finally {
      discard()
    }
  }

  async *#untilDeadline(body: AsyncIterable<Uint8Array>, { signal }: UpdateRun) {
    const { nowMs } = this.#options
    const deadlineMs = nowMs() + DOWNLOAD_MS_MAX
    for await (const piece of body) {
      if (signal?.aborted) throw new Error('the update was interrupted')
      if (nowMs() > deadlineMs) throw new Error('the download took more than 30 minutes')
      yield piece
    }
  }

  /**
   * Updates the download record, and returns the new value. Writes nothing if `change` returns
   * undefined.
   */
  #updateRecord(
    change: (download: DownloadRecord | undefined) => DownloadRecord | undefined,
  ): Promise<Result<DownloadRecord | undefined, Refusal>> {
    const { advisories } = this.#options
    return retryOnConflict(err(BUSY), async () => {
      const records = await advisories.read()
      if (!records.ok) return records
      const { value, revision = 'absent' as const } = records.value.download ?? {}
      const after = change(value)
      if (after === undefined) return ok(undefined)
      const written = await advisories.write(
        [{ kind: 'put', key: DOWNLOAD_KEY, value: JSON.stringify(after) }],
        [{ key: DOWNLOAD_KEY, revision }],
      )
      if (!written.ok) return written
      return written.value ? ok(after) : 'conflict'
    })
  }
}

const BUSY = refusal('unavailable', 'Another request is changing the advisory source. Try again.')

const WITH_CREDENTIALS = refusal(
  'invalid',
  'The URL contains a username or password. Download the file yourself, ' +
    'and pass its path instead.',
)
