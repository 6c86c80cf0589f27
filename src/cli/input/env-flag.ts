import { err, ok, type Result } from '../../base/result.ts'
import { badUsage, type Failure } from '../../client/failure.ts'

/** Parses the `name=value` settings of `--env`. */
export function parseEnvFlag(settings: readonly string[]): Result<Record<string, string>, Failure> {
  const env: Record<string, string> = {}
  for (const setting of settings) {
    const equals = setting.indexOf('=')
    if (equals <= 0) return err(badUsage(`--env ${setting} is not name=value`))
    env[setting.slice(0, equals)] = setting.slice(equals + 1)
  }
  return ok(env)
}
