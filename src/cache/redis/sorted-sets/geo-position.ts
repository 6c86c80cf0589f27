export type Position = {
  /** Longitude and latitude are in degrees. */
  readonly longitude: number
  readonly latitude: number
}

/** Latitude limit of the square Web Mercator map, beyond which positions cannot be stored. */
export const LATITUDE_MAX = 85.05112878
export const LONGITUDE_MAX = 180

/**
 * Returns the 52-bit geohash of the cell that contains a position. It interleaves 26 bits of
 * longitude with 26 bits of latitude, so nearby positions often have close numbers.
 */
export function cellOf(position: Position, latitudeMax = LATITUDE_MAX): number {
  const column = gridIndexOf(position.longitude, LONGITUDE_MAX)
  const row = gridIndexOf(position.latitude, latitudeMax)
  let cell = 0
  for (let bit = BITS - 1; bit >= 0; bit--) {
    cell = cell * 4 + ((column >> bit) & 1) * 2 + ((row >> bit) & 1)
  }
  return cell
}

/** Returns the center of a cell. */
export function positionOf(cell: number): Position {
  let [column, row] = [0, 0]
  // Bit shifts work on 32 bits, so decode the 52 bits in two halves.
  for (const half of [Math.floor(cell / 2 ** BITS), cell % 2 ** BITS]) {
    for (let bit = BITS - 1; bit > 0; bit -= 2) {
      column = column * 2 + ((half >> bit) & 1)
      row = row * 2 + ((half >> (bit - 1)) & 1)
    }
  }
  return {
    longitude: gridCenterOf(column, LONGITUDE_MAX),
    latitude: gridCenterOf(row, LATITUDE_MAX),
  }
}

/** Returns the great-circle distance in meters, using the haversine formula. */
export function distanceM(a: Position, b: Position): number {
  const [from, to] = [radiansOf(a.latitude), radiansOf(b.latitude)]
  const latSine = Math.sin((to - from) / 2)
  const lonSine = Math.sin(radiansOf(b.longitude - a.longitude) / 2)
  const haversine = latSine * latSine + Math.cos(from) * Math.cos(to) * lonSine * lonSine
  return 2 * EARTH_RADIUS_M * Math.asin(Math.min(1, Math.sqrt(haversine)))
}

/** Returns the standard base-32 geohash, whose latitude range extends to the poles. */
export function geohashOf(position: Position): string {
  const cell = cellOf(position, 90)
  let text = ''
  for (let bit = 2 * BITS - 5; bit > 0; bit -= 5) {
    text += BASE32_ALPHABET[Math.floor(cell / 2 ** bit) % 32]
  }
  // The remaining two bits do not fill an eleventh character. Redis writes 0 there.
  return `${text}0`
}

export function radiansOf(degrees: number): number {
  return (degrees * Math.PI) / 180
}

export function degreesOf(radians: number): number {
  return (radians * 180) / Math.PI
}

function gridIndexOf(degrees: number, degreesMax: number): number {
  return Math.min(
    2 ** BITS - 1,
    Math.floor(((degrees + degreesMax) / (2 * degreesMax)) * 2 ** BITS),
  )
}

function gridCenterOf(index: number, degreesMax: number): number {
  const edge = (number: number) => -degreesMax + (number / 2 ** BITS) * (2 * degreesMax)
  return (edge(index) + edge(index + 1)) / 2
}

export const EARTH_RADIUS_M = 6_372_797.560856
/** Bits per coordinate. The 52 bits of both coordinates are exact in a double. */
export const BITS = 26
const BASE32_ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz'
