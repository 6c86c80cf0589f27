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

/** A search area: a circle or a rectangle. */
export type Area = {
  readonly center: Position
  /** East-west distance from the center to the edge, in meters. For a circle, the radius. */
  readonly halfWidthM: number
  /** North-south distance from the center to the edge, in meters. */
  readonly halfHeightM: number
  readonly isCircle: boolean
}

export type GeoMatch = Scored & { readonly position: Position; readonly distanceM: number }

/** Yields the members inside an area, ordered by score, which is their cell number. */
export function* searchArea(set: SortedSet, area: Area): Generator<GeoMatch> {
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

/** A quadtree node: a rectangle that contains the `size` consecutive cells from `first` on. */
type Tile = {
  readonly first: number
  readonly size: number
  readonly west: number
  readonly south: number
  readonly width: number
  readonly height: number
}

function* search(set: SortedSet, area: Area, bounds: Bounds, tile: Tile): Generator<GeoMatch> {
  const { first, size, width, height } = tile
  if (!overlaps(tile, bounds)) return
  const start = set.countBelow(first)
  const end = set.countBelow(first + size)
  if (end - start > LEAF_MEMBERS_MAX && size > 1) {
    for (const quarter of [0, 1, 2, 3]) {
      // As in a geohash, the high bit selects the east half, and the low bit the north half.
      const column = quarter >> 1
      const row = quarter & 1
      yield* search(set, area, bounds, {
        first: first + (quarter * size) / 4,
        size: size / 4,
        west: tile.west + column * (width / 2),
        width: width / 2,
        south: tile.south + row * (height / 2),
        height: height / 2,
      })
    }
    return
  }
  for (let rank = start; rank < end; rank++) {
    const member = set.at(rank)
    if (member === undefined) return
    const position = positionOf(member.score)
    if (isInside(position, area)) {
      yield { ...member, position, distanceM: distanceM(area.center, position) }
    }
  }
}

function isInside(
  position: Position,
  { center, halfWidthM, halfHeightM, isCircle }: Area,
): boolean {
  if (isCircle) return distanceM(center, position) <= halfWidthM
  const { longitude, latitude } = position
  const northSouthM = distanceM({ longitude, latitude: center.latitude }, position)
  if (northSouthM > halfHeightM) return false
  const eastWestM = distanceM({ longitude: center.longitude, latitude }, position)
  return eastWestM <= halfWidthM
}

/** The bounding box of an area, in degrees. */
type Bounds = {
  readonly south: number
  readonly north: number
  readonly longitude: number
  /** Degrees that the box extends east and west of `longitude`. */
  readonly halfWidth: number
}

function boundsOf({ center, halfWidthM, halfHeightM }: Area): Bounds {
  const halfHeight = degreesOf(halfHeightM / EARTH_RADIUS_M) + MARGIN_DEGREES
  const [south, north] = [center.latitude - halfHeight, center.latitude + halfHeight]
  const nearestToPole = Math.max(-south, north)
  // Solve the haversine formula for the longitude, at the latitude where it spans the most degrees.
  const halfArcSine = Math.sin(Math.min(Math.PI / 2, halfWidthM / EARTH_RADIUS_M / 2))
  const halfSpanSine = nearestToPole < 90 ? halfArcSine / Math.cos(radiansOf(nearestToPole)) : 1
  const halfWidth =
    halfSpanSine < 1 ? degreesOf(2 * Math.asin(halfSpanSine)) + MARGIN_DEGREES : 2 * LONGITUDE_MAX
  return { south, north, longitude: center.longitude, halfWidth }
}

function overlaps({ west, south, width, height }: Tile, bounds: Bounds): boolean {
  if (south > bounds.north || south + height < bounds.south) return false
  // An area may cross the antimeridian.
  return [-2 * LONGITUDE_MAX, 0, 2 * LONGITUDE_MAX].some((shift) => {
    const middle = bounds.longitude + shift
    return west <= middle + bounds.halfWidth && west + width >= middle - bounds.halfWidth
  })
}

/** Largest number of members that are tested one by one instead of subdividing their tile. */
const LEAF_MEMBERS_MAX = 16
/** A margin for rounding errors. */
const MARGIN_DEGREES = 1e-6
