import { NODE_URL } from '../location.ts'
import { ApiError, NO_RESPONSE, parseApiError } from './api-error.ts'
import { storedToken } from './stored-token.ts'

/**
 * Posts a form with files, and reports upload progress as a fraction. Uses `XMLHttpRequest`, since
 * `fetch` cannot report upload progress.
 */
export function sendForm(
  path: string,
  form: FormData,
  onProgress: (share: number) => void,
): Promise<{ readonly isUnchanged: boolean }> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest()
    request.open('POST', NODE_URL + path)
    const token = storedToken()
    if (token !== undefined) request.setRequestHeader('Authorization', `Bearer ${token}`)
    request.upload.onprogress = ({ loaded, total }) => onProgress(loaded / total)
    request.onerror = () => reject(new ApiError(NO_RESPONSE))
    request.onload = () => {
      const isUnchanged = request.getResponseHeader('X-Aether-Unchanged') === 'true'
      if (request.status < 300) resolve({ isUnchanged })
      else reject(parseApiError(request.status, request.responseText))
    }
    request.send(form)
  })
}
