export type Position = {
  /** In degrees. */
  readonly longitude: number
  readonly latitude: number
}

/** Nothing is nearer to the poles than the square map that the numbers below divide. */
export const LATITUDE_MAX = 85.05112878
export const LONGITUDE_MAX = 180

/**
 * The number of the cell with a position. The map is halved from west to east and from south to
 * north in turn, 26 times each, and every half gives a bit. So neighbours often have numbers near
 * to each other.
 */
export function cellOf(position: Position, latitudeMax = LATITUDE_MAX): number {
  const across = partOf(position.longitude, LONGITUDE_MAX)
  const up = partOf(position.latitude, latitudeMax)
  let cell = 0
  for (let bit = BITS - 1; bit >= 0; bit--) {
    cell = cell * 4 + ((across >> bit) & 1) * 2 + ((up >> bit) & 1)
  }
  return cell
}

/** The middle of a cell. */
export function positionOf(cell: number): Position {
  let [across, up] = [0, 0]
  // Numbers of 52 bits are too long for shifting.
  for (const half of [Math.floor(cell / 2 ** BITS), cell % 2 ** BITS]) {
    for (let bit = BITS - 1; bit > 0; bit -= 2) {
      across = across * 2 + ((half >> bit) & 1)
      up = up * 2 + ((half >> (bit - 1)) & 1)
    }
  }
  return { longitude: middleOf(across, LONGITUDE_MAX), latitude: middleOf(up, LATITUDE_MAX) }
}

/** Metres on a round earth. */
export function distanceM(a: Position, b: Position): number {
  const [from, to] = [radiansOf(a.latitude), radiansOf(b.latitude)]
  const up = Math.sin((to - from) / 2)
  const across = Math.sin(radiansOf(b.longitude - a.longitude) / 2)
  const squared = up * up + Math.cos(from) * Math.cos(to) * across * across
  return 2 * EARTH_RADIUS_M * Math.asin(Math.min(1, Math.sqrt(squared)))
}

/** The text by which other systems know a cell. Theirs reach to the poles. */
export function geohashOf(position: Position): string {
  const cell = cellOf(position, 90)
  let text = ''
  for (let bit = 2 * BITS - 5; bit > 0; bit -= 5) {
    text += LETTERS[Math.floor(cell / 2 ** bit) % 32]
  }
  // Two bits are too few for one letter more, which Redis writes anyway.
  return `${text}0`
}

export function radiansOf(degrees: number): number {
  return (degrees * Math.PI) / 180
}

export function degreesOf(radians: number): number {
  return (radians * 180) / Math.PI
}

function partOf(degrees: number, most: number): number {
  return Math.min(2 ** BITS - 1, Math.floor(((degrees + most) / (2 * most)) * 2 ** BITS))
}

function middleOf(part: number, most: number): number {
  const edge = (number: number) => -most + (number / 2 ** BITS) * (2 * most)
  return (edge(part) + edge(part + 1)) / 2
}

export const EARTH_RADIUS_M = 6_372_797.560856
/** The bits of each coordinate. Twice as many still make an exact number. */
export const BITS = 26
const LETTERS = '0123456789bcdefghjkmnpqrstuvwxyz'
