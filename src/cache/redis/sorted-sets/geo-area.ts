import {
  BITS,
  degreesOf,
  distanceM,
  EARTH_RADIUS_M,
  LATITUDE_MAX,
  LONGITUDE_MAX,
  type Position,
  positionOf,
  radiansOf,
} from './geo-position.ts'
import type { Scored, SortedSet } from './sorted-set.ts'

/** A circle or a rectangle. */
export type Area = {
  readonly center: Position
  /** From the centre to the edges. */
  readonly acrossM: number
  readonly upM: number
  readonly isRound: boolean
}

export type Found = Scored & { readonly position: Position; readonly distanceM: number }

/** The members in an area, in the order of their scores, which are numbers of cells. */
export function* membersIn(set: SortedSet, area: Area): Generator<Found> {
  const size = 2 ** (2 * BITS)
  yield* search(set, area, boundsOf(area), {
    first: 0,
    size,
    west: -LONGITUDE_MAX,
    south: -LATITUDE_MAX,
    width: 2 * LONGITUDE_MAX,
    height: 2 * LATITUDE_MAX,
  })
}

/** A part of the map whose cells have numbers in a row. */
type Part = {
  readonly first: number
  readonly size: number
  readonly west: number
  readonly south: number
  readonly width: number
  readonly height: number
}

function* search(set: SortedSet, area: Area, bounds: Bounds, part: Part): Generator<Found> {
  const { first, size, width, height } = part
  if (!touches(part, bounds)) return
  const start = set.countBelow(first, false)
  const end = set.countBelow(first + size, false)
  if (end - start > FEW && size > 1) {
    for (const quarter of [0, 1, 2, 3]) {
      yield* search(set, area, bounds, {
        first: first + (quarter * size) / 4,
        size: size / 4,
        west: part.west + (quarter >> 1) * (width / 2),
        width: width / 2,
        south: part.south + (quarter & 1) * (height / 2),
        height: height / 2,
      })
    }
    return
  }
  for (let rank = start; rank < end; rank++) {
    const member = set.at(rank)
    if (member === undefined) return
    const position = positionOf(member.score)
    if (isIn(position, area)) {
      yield { ...member, position, distanceM: distanceM(area.center, position) }
    }
  }
}

function isIn(position: Position, { center, acrossM, upM, isRound }: Area): boolean {
  if (isRound) return distanceM(center, position) <= acrossM
  const { longitude, latitude } = position
  const isBetween = distanceM({ longitude, latitude: center.latitude }, position) <= upM
  return isBetween && distanceM({ longitude: center.longitude, latitude }, position) <= acrossM
}

/** In degrees: all of an area is between them. */
type Bounds = {
  readonly south: number
  readonly north: number
  readonly longitude: number
  /** How far it reaches to both sides. */
  readonly across: number
}

function boundsOf({ center, acrossM, upM }: Area): Bounds {
  const up = degreesOf(upM / EARTH_RADIUS_M) + SPARE
  const [south, north] = [center.latitude - up, center.latitude + up]
  const nearestToPole = Math.max(-south, north)
  const part = Math.sin(Math.min(Math.PI / 2, acrossM / EARTH_RADIUS_M / 2))
  const most = nearestToPole < 90 ? part / Math.cos(radiansOf(nearestToPole)) : 1
  const across = most < 1 ? degreesOf(2 * Math.asin(most)) + SPARE : 2 * LONGITUDE_MAX
  return { south, north, longitude: center.longitude, across }
}

function touches({ west, south, width, height }: Part, bounds: Bounds): boolean {
  if (south > bounds.north || south + height < bounds.south) return false
  // An area may reach over the line where east meets west.
  return [-2 * LONGITUDE_MAX, 0, 2 * LONGITUDE_MAX].some((turn) => {
    const middle = bounds.longitude + turn
    return west <= middle + bounds.across && west + width >= middle - bounds.across
  })
}

/** Up to this many members are tested directly instead of subdividing their cell. */
const FEW = 16
/** A margin for rounding errors. */
const SPARE = 1e-6
