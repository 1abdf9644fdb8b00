// Makes one call of test_contract.py with the JavaScript client.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { Aviary } from '../../../clients/javascript/client.js'

const [call, path, seconds] = process.argv.slice(2)
const file = process.env.TEST_TOKEN_FUNCTION
const aviary = new Aviary({ timeout: seconds && 1000 * seconds, token: file && (() => readFile(file, 'utf8')) })

const calls = {
  async get() {
    if ((await aviary.get(path)).text !== 'value') throw new Error('The value is wrong.')
  },
  create: () => aviary.create(`${path}/job`, 'x', { sequential: true }),
  async 'create-many'() {
    for (let number = 0; !existsSync(process.env.TEST_STOP); number++) {
      const creation = aviary.create(`${path}/job`, `${number}`, { sequential: true })
      console.log(await creation.then(() => 'applied', error => `${error.code}:${error.outcome}`))
    }
  },
  async lead() {
    while (!existsSync(process.env.TEST_STOP)) {
      await aviary.elect(`${path}/leader`, 'x', async ({ fence, signal }) => {
        console.log('leading')
        while (!existsSync(process.env.TEST_STOP)) {
          await setTimeout(100, null, { signal })
          await aviary.create(`${path}/jobs/job`, '', { sequential: true, fence })
          console.log('applied')
        }
      }).catch(error => console.log(error.code))
    }
  },
  async live() {
    for await (const state of aviary.live(path)) return state['.']
  },
  lock: () => aviary.lock(path, () => {}),
  'lock-within-1s': () => aviary.lock(path, () => {}, { wait: 1000 }),
  'lock-at-once': () => aviary.lock(path, () => {}, { wait: 0 }),
  register: async () => (await aviary.register(`${path}/server`, 'x')).close(),
  outlast: () => aviary.lock(path, ({ signal }) => setTimeout(12_000, null, { signal }), { sessionTimeout: 12_000 }),
  async follow() {
    for await (const state of aviary.live(path)) if (state['.'] === 'new') return
  },
  hold: () => aviary.lock(path, async ({ signal }) => {
    await aviary.set(`${path}-held`, 'x')
    await setTimeout(600_000, null, { signal })
  }),
}

calls[call]().then(() => console.log('ok'), error => {
  console.error(error)
  console.log(error.code, error.outcome)
})
