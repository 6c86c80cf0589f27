import type { Unavailable } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** What a service may ask of the node and the platform that run it. */
export type Hosting = {
  /** Of the file system with this node's data. */
  freeSpace(): Promise<{ readonly freeBytes: number; readonly totalBytes: number }>
  /** The coordinates of the jars that blueprints and services run. */
  artifactsInUse(): Promise<Result<readonly string[], Unavailable>>
  /**
   * Rules out older versions of this service, until it is called with undefined. Refused while one
   * of them runs, or a node that would not keep to this.
   */
  requireVersion(version: string | undefined): Promise<Result<void, VersionRefusal>>
}

export type VersionRefusal = { readonly kind: 'policy' | 'unavailable'; readonly detail: string }
