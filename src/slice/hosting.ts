import type { Unavailable } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** What a service may ask of the node and the platform that run it. */
export type Hosting = {
  /** Of the file system with this node's data. */
  freeSpace(): Promise<{ readonly freeBytes: number; readonly totalBytes: number }>
  /** The coordinates of the jars that blueprints and services run. */
  artifactsInUse(): Promise<Result<readonly string[], Unavailable>>
  /** The same jars, with who runs them. */
  runningJars(): Promise<Result<readonly RunningJar[], Unavailable>>
  /** Changes when the restore of a backup begins and ends. Undefined if there was none. */
  restoreState(): Promise<Result<string | undefined, Unavailable>>
  /**
   * Rules out older versions of this service, until it is called with undefined. Refused while one
   * of them runs, or a node that would not keep to this.
   */
  requireVersion(version: string | undefined): Promise<Result<void, VersionRefusal>>
}

export type RunningJar = {
  readonly kind: 'blueprint' | 'service'
  readonly name: string
  /** Of a blueprint. */
  readonly slice?: string
  /** The jar's coordinates, which end with its version. */
  readonly artifact: string
}

export type VersionRefusal = { readonly kind: 'policy' | 'unavailable'; readonly detail: string }
