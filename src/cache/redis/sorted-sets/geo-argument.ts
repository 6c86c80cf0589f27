import type { Span } from '../../engine.ts'
import { decodeLatin1, parseDecimal } from '../protocol/number.ts'
import type { Reply } from '../protocol/reply.ts'
import { LATITUDE_MAX, LONGITUDE_MAX, type Position } from './geo-position.ts'

/** Parses a longitude and a latitude. Returns the position or an error. */
export function parsePosition(longitudeArg: Span, latitudeArg: Span): Position | string {
  const [longitude, latitude] = [parseDecimal(longitudeArg), parseDecimal(latitudeArg)]
  if (longitude === undefined || latitude === undefined) return 'ERR value is not a valid float'
  if (Math.abs(longitude) <= LONGITUDE_MAX && Math.abs(latitude) <= LATITUDE_MAX) {
    return { longitude, latitude }
  }
  return `ERR invalid longitude,latitude pair ${longitude.toFixed(6)},${latitude.toFixed(6)}`
}

/** Replies with a position as an array of longitude and latitude. */
export function replyPosition(reply: Reply, { longitude, latitude }: Position): undefined {
  reply.array(2)
  reply.double(longitude)
  reply.double(latitude)
}

/** Returns a distance unit's length in meters, or undefined if the unit is unknown. */
export function parseUnitM(span: Span): number | undefined {
  const name = decodeLatin1(span).toLowerCase()
  return Object.hasOwn(UNITS, name) ? UNITS[name] : undefined
}

const UNITS: Readonly<Record<string, number>> = { m: 1, km: 1_000, ft: 0.3048, mi: 1_609.34 }

export const NO_UNIT = 'ERR unsupported unit provided. please use M, KM, FT, MI'
