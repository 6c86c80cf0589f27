import type { Permission } from './principal.ts'

/** An invalid input of a request. `text` is its part of the error message. */
export type InvalidInput = {
  /**
   * The input's path, such as `groupIds.1`. Empty if the whole request is invalid, or if `value` is
   * set.
   */
  readonly name: string
  /** The rejected value, if the input's path is unknown. */
  readonly value?: string | undefined
  readonly text: string
}

/**
 * An error response in the format of RFC 9457 (`application/problem+json`). Maven 3.9.11 and later,
 * Maven 4 and Gradle print `detail`. Older Maven prints only the reason phrase, so `title` is also
 * sent as the reason phrase.
 */
export type Problem = {
  readonly status: number
  /** A short summary that is the same for every occurrence. */
  readonly title: string
  /** Sentences for a person that say what was wrong with this request, and what to do. */
  readonly detail: string
  /** A stable, kebab-case error code for programs, where the status is not specific enough. */
  readonly kind?: string
  /** The next command to run, if there is one. */
  readonly next?: string
  /** The missing permission, if the kind is `forbidden`. */
  readonly needed?: Permission
  /** The invalid inputs as one text, if `detail` describes only what a valid request looks like. */
  readonly issues?: string
  readonly inputs?: readonly InvalidInput[]
}
