import { aviary, sleep } from './connect.js'

/** @type {(...codes: string[]) => (error: { code: string }) => unknown} */
const unless = (...codes) => error => codes.includes(error.code) || Promise.reject(error)
for (; ; await sleep(1000)) {
  for (const name of await aviary.children('/queue')) {
    await aviary.lock(`/claims/${name}`, async ({ fence }) => {
      const job = await aviary.get(`/queue/${name}`)
      if (!job) return
      console.log('doing', job.text)  // Do the job here.
      await aviary.delete(`/queue/${name}`, { fence })
    }, { queue: false }).catch(unless('held'))
    await aviary.delete(`/claims/${name}`).catch(unless('not-empty', 'no-node'))
  }
}
