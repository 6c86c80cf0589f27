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
    cell = cell * 2 + bitAt(column, bit)
    cell = cell * 2 + bitAt(row, bit)
  }
  return cell
}

/** Returns the center of a cell. */
export function positionOf(cell: number): Position {
  let [column, row] = [0, 0]
  // Bit shifts work on 32 bits, so decode the 52 bits in two halves.
  for (const half of [Math.floor(cell / 2 ** BITS), cell % 2 ** BITS]) {
    for (let bit = BITS - 1; bit > 0; bit -= 2) {
      column = column * 2 + bitAt(half, bit)
      row = row * 2 + bitAt(half, bit - 1)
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
  for (let bit = 2 * BITS - BASE32_BITS; bit > 0; bit -= BASE32_BITS) {
    const digit = Math.floor(cell / 2 ** bit) % BASE32_ALPHABET.length
    text += BASE32_ALPHABET[digit]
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

function bitAt(number: number, bit: number): number {
  return (number >> bit) & 1
}

/** Returns the column or row of a coordinate that ranges from `-degreesMax` to `degreesMax`. */
function gridIndexOf(degrees: number, degreesMax: number): number {
  const fraction = (degrees + degreesMax) / (2 * degreesMax)
  return Math.min(GRID_SIZE - 1, Math.floor(fraction * GRID_SIZE))
}

function gridCenterOf(index: number, degreesMax: number): number {
  const edge = (number: number) => -degreesMax + (number / GRID_SIZE) * (2 * degreesMax)
  return (edge(index) + edge(index + 1)) / 2
}

export const EARTH_RADIUS_M = 6_372_797.560856
/** Bits per coordinate. The 52 bits of both coordinates are exact in a double. */
export const BITS = 26
/** Number of columns, and of rows. */
const GRID_SIZE = 2 ** BITS
const BASE32_BITS = 5
const BASE32_ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz'
