openapi: 3.1.0
info:
  title: Aviary
  version: 0.10.0
  summary: ZooKeeper you can curl.
  description: |
    This document describes what this version serves. An unknown resource answers 404.

    With `Accept-Encoding: gzip`, JSON answers above 1 KiB are compressed. Their `ETag` stays the
    same. The responses to waits are compressed only above 64 KiB, and not if many are due at once.

    Any node of the ensemble answers any request. A zxid has 16 lower-case hex digits; in requests,
    `0x100000007` works too. Times are milliseconds since 1970. Durations in requests are `30s`,
    `500ms`, `1h30m`, `7d` or, for waits and time limits, a number of seconds. Unknown and repeated
    parameters are refused.

    The operations do not list the statuses that are about HTTP itself: 405, 408, 414, 417, 421, 431
    and 505, and 413 and 415 for an operation without a body. These answers are problems too.

    A read can wait for a change (`Prefer: wait=30` or `?wait=30s`, at most `http.wait.max`). The
    request then waits until the response differs from what the client already has. The response
    describes the state at the end of the wait. It has the header `Preference-Applied`, and no cache
    stores it. A request without a wait, or without a condition to wait for, is answered at once.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: http://127.0.0.1:7181
security:
  - {}
  - digest: []
  - admin: []
# The most used first. `x-displayName` is the heading of a group, as in the dashboard.
tags:
  - name: data
    x-displayName: Znodes and documents
    description: Znodes, their children and their access control lists.
  - name: sessions
    x-displayName: Sessions
    description: Sessions, which own the ephemeral znodes.
  - name: recipes
    x-displayName: Locks, elections and discovery
    description: |
      Locks and elections are plain znodes in the layout of kazoo 2.11.0 (`Lock`, `WriteLock`,
      `ReadLock` and `Election`), so kazoo clients can take part. kazoo's plain `Lock` does not
      notice shared holders. If a lock can have shared holders, use kazoo's `WriteLock`.
  - name: events
    x-displayName: Events
    description: Changes since a cursor, and the clients that wait for changes.
  - name: history
    x-displayName: History
    description: Earlier states, and how to restore them.
  - name: cluster
    x-displayName: Ensemble and node
    description: The ensemble, this node, health and metrics.
  - name: access
    x-displayName: Access
    description: The tokens of clients, and invitations for new members.
  - name: backup
    x-displayName: Backup
    description: Snapshots of a node, and exports and imports of subtrees.
  - name: recovery
    x-displayName: Recovery
    description: How a node recovers lost or wrong data, and what an administrator has to decide.

# Clients of openapi-generator take arguments by position: first the operation's parameters, then those
# of its path. So a new parameter must come last in this order.
paths:
  /v1/znodes/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: readZnode
      summary: A znode's value and stat.
      description: |
        The response is JSON. With `raw` or `Accept: application/octet-stream` it is the value alone,
        and the stat is in the headers `Aviary-Stat-*`.

        With a wait and `If-None-Match`, the request waits until the tag changes. If the wait ends
        first, the response is 304. If the znode does not exist, or is deleted meanwhile, the response
        is 404 at once, with `ETag: "0"`. With this tag and a wait, the request waits until the
        znode exists. With a wait and `until`, the request waits until the znode exists or is
        deleted. When this happens or the wait ends, the response is the current state: 200 or 404.

        With `at`, the response is the znode as it was at that moment, with its stat, or 404 if it did
        not exist then. The znode's ACL of that moment must allow the client to read it. If the
        znode still exists, its current ACL must allow this too.
      parameters:
        - $ref: '#/components/parameters/raw'
        - $ref: '#/components/parameters/encoding'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/until'
        - $ref: '#/components/parameters/at'
      responses:
        '200':
          description: The znode.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Znode'}
            application/octet-stream:
              schema: {type: string, format: binary}
        '304': {$ref: '#/components/responses/NotModified'}
        '307':
          description: >-
            This node's history does not reach back to that moment, but another node's does.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      tags: [data]
      operationId: readZnodeHead
      summary: Like GET, with the stat in headers and no body.
      parameters:
        - $ref: '#/components/parameters/raw'
        - $ref: '#/components/parameters/encoding'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/until'
        - $ref: '#/components/parameters/at'
      responses:
        '200':
          description: The znode exists.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
            Aviary-Stat-Version: {schema: {type: integer, format: int32}}
            Aviary-Stat-Czxid: {schema: {$ref: '#/components/schemas/Zxid'}}
            Aviary-Stat-Mzxid: {schema: {$ref: '#/components/schemas/Zxid'}}
            Aviary-Stat-Pzxid: {schema: {$ref: '#/components/schemas/Zxid'}}
            Aviary-Stat-Ctime: {schema: {type: integer, format: int64}}
            Aviary-Stat-Mtime: {schema: {type: integer, format: int64}}
            Aviary-Stat-Cversion: {schema: {type: integer, format: int32}}
            Aviary-Stat-Aversion: {schema: {type: integer, format: int32}}
            Aviary-Stat-Ephemeral-Owner: {schema: {$ref: '#/components/schemas/SessionID'}}
            Aviary-Stat-Data-Length: {schema: {type: integer, format: int32}}
            Aviary-Stat-Num-Children: {schema: {type: integer, format: int32}}
            Aviary-Stat-Mode: {schema: {$ref: '#/components/schemas/Mode'}}
            Aviary-Stat-Ttl-Ms: {schema: {type: integer, format: int64}}
        '304': {$ref: '#/components/responses/NotModified'}
        '307':
          description: >-
            This node's history does not reach back to that moment, but another node's does.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {description: The request is malformed.}
        '401': {description: The client may not read the znode.}
        '403': {description: The client may not read the znode.}
        '404': {description: The znode does not exist.}
        '409': {description: The time can mean several states.}
        '410': {description: 'The session has ended, or the history does not reach back to that moment.'}
        '412': {description: The tag is not current.}
        '429': {description: Too many requests are waiting already.}
        '503': {description: The ensemble cannot serve this request now.}
    put:
      tags: [data]
      operationId: putZnode
      summary: Create or replace a znode.
      description: |
        The body is the value. Only with the content type `application/vnd.aviary.znode+json`, it is
        a JSON object that contains the value (`Envelope`). `mode`, `ttl` and `acl` are for creating
        a znode. If the znode exists with a different mode, the response is 409 `mode-mismatch`. If it
        exists with a different ACL or TTL, the response is 400. If the path is that of an entry of a
        lock or election, the response is 403: only `/v1/locks` and `/v1/elections` write entries.
        Without `acl`, a new znode gets a copy of its parent's ACL. Missing parents always do.

        With `mode=ephemeral`, the znode belongs to the caller's session after the write. If it
        belonged to another session, it is deleted and created again, in one transaction. So a
        service that restarts does not lose its registration when its former session ends. This
        requires write permission. The new znode gets the ACL of the old one, unless the request
        contains an ACL. A request with `If-Match` or `version` never replaces another session's
        znode: if the condition is true, the response is 409 `owned`.
      parameters:
        - $ref: '#/components/parameters/raw'
        - $ref: '#/components/parameters/parents'
        - $ref: '#/components/parameters/mode'
        - $ref: '#/components/parameters/ttl'
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/retype'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/createOnly'
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/purpose'
      requestBody: {$ref: '#/components/requestBodies/Value'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Created'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    post:
      tags: [data]
      operationId: createChild
      summary: Create a child, optionally with a sequence number in its name.
      description: If the new path is that of an entry of a lock or election, the response is 403.
      parameters:
        - name: name
          in: query
          required: true
          description: The child's name, or the part before the ten digits.
          schema: {type: string, minLength: 1}
          example: child
        - name: sequential
          in: query
          description: Appends the parent's counter to the name, as ten digits.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/parents'
        - $ref: '#/components/parameters/mode'
        - $ref: '#/components/parameters/ttl'
        - $ref: '#/components/parameters/retype'
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/purpose'
      requestBody: {$ref: '#/components/requestBodies/Value'}
      responses:
        '201': {$ref: '#/components/responses/Created'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    delete:
      tags: [data]
      operationId: deleteZnode
      summary: Delete a znode, or a subtree.
      parameters:
        - name: recursive
          in: query
          description: |
            Also deletes everything below the znode, in one transaction. A condition such as
            `If-Match` is compared only with the znode itself. So znodes below it are deleted even
            if they are new or have changed.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: atomic
          in: query
          description: |
            With `recursive`: `false` deletes the subtree in several transactions, children first.
            Conditions are not allowed then. The default is `true`.
          schema: {type: boolean}
        - $ref: '#/components/parameters/version'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/purpose'
      responses:
        '204':
          description: The znode was deleted.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/children/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: readChildren
      summary: The names of a znode's children, sorted by their bytes.
      description: |
        With a wait and `If-None-Match`, the request waits until the tag changes. With `include`, the
        tag also covers the data or stats of the listed children. With `include` and `at`, there is
        no tag. A missing znode gives 404 with `ETag: "0"`, with which a request waits for its creation.

        With `at`, the response has the children that existed at that moment. With `include`, it also
        has the stat and data that they had then. Data are included only if the child's ACL of that
        moment allows the client to read them, and its current or last ACL too.
      parameters:
        - name: limit
          in: query
          description: >-
            Asks for pages of this size. Without it, the list is whole, or gets 413 if it has more than
            20,000 children or 16 MiB.
          schema: {type: integer, minimum: 1, maximum: 10000}
        - name: cursor
          in: query
          description: The `next` of the previous page.
          schema: {type: string}
        - name: prefix
          in: query
          description: Lists only the names that begin with this text.
          schema: {type: string, minLength: 1}
        - name: include
          in: query
          description: >-
            `stat`, `data`, or both with a comma between them. Each child is then an object.
          schema: {type: string, examples: ['stat,data']}
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/at'
      responses:
        '200':
          description: A page of children.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Children'}
        '304': {$ref: '#/components/responses/NotModified'}
        '307':
          description: >-
            This node's history does not reach back to that moment, but another node's does.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/documents/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: readDocument
      summary: One exact state of a subtree, as one JSON object.
      description: |
        The `ETag` is the same on all nodes, and changes with any name or value. With a wait and
        `If-None-Match`, the request waits until then. Ephemerals are included. The entries
        of locks and elections, and the system's znodes, are not.

        With one tag in `If-None-Match`, and `application/merge-patch+json` in `Accept`, the response may
        be a merge patch (RFC 7396) from the document with that tag, in the same view. Check
        its `Content-Type`. You get the whole document if the node no longer has your state, if you may
        not read that state, if a member has become `null`, or if a patch would save little.

        If an ACL hides any part, the response is 403, and lists such parts in `paths`. With `at`, this
        applies to every ACL since that moment. A document has at most 20,000 znodes, 30 levels and 16 MiB.
      parameters:
        - name: values
          in: query
          description: >-
            With `text`, all values are strings. Each view has its own `ETag`, and a write accepts both.
          schema: {enum: [text, exact], default: exact}
        - name: protected
          in: query
          description: >-
            Leaves out each protected znode whose folder is open, with all below it, for every client
            alike. The `ETag` covers only the rest, and a write accepts it.
          schema: {enum: [omit]}
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/at'
      responses:
        '200':
          description: The document.
          headers:
            ETag: {$ref: '#/components/headers/etag'}
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Document'}
            application/merge-patch+json:
              schema: {type: object}
        '304': {$ref: '#/components/responses/NotModified'}
        '307':
          description: Only another node's history reaches back that far.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [data]
      operationId: replaceDocument
      summary: Replace a subtree, in one transaction.
      description: |
        Only what differs is written. Missing parents are created, and new znodes get their parent's
        ACL. If a znode would be deleted, the request needs `If-Match`, or gets 428.

        Ephemerals and their ancestors stay, and changing an ephemeral is 409. Protected parts that the
        document lacks stay too. The client must be allowed to read all else. Renaming or repeating a
        protected value is 409 `open-acl`, unless you state `acl`. A ZooKeeper leader cannot guard a subtree, which gives 501.
      parameters:
        - name: dryRun
          in: query
          description: >-
            Changes nothing, and needs only the role `read`. The response has the old and new values, and
            the document's present `ETag`. If you cannot read the whole document, or a protected part stays, the `ETag` is the
            response's `plan`.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: acl
          in: query
          description: >-
            The ACL of the document's new znodes, as JSON. An existing znode that gets a value must have
            this ACL already (400 otherwise). Proxies may log a URL, so prefer the
            scheme `auth` to the hash of a password.
          schema: {type: string}
        - name: values
          in: query
          description: >-
            Values always keep their types. Stating `exact` allows two writes that are otherwise refused
            as likely accidents: an object whose only member is `"."`, and a `PUT` with the document's
            `ETag` that only rounds a number or respells it, such as `1.10` to `1.1`.
          schema: {enum: [exact]}
        - name: If-Match
          in: header
          description: >-
            The document's `ETag`, or `*` if it only has to exist. The tag of a missing one is
            `"0"`. With the `plan` of a dry run, the write makes exactly those changes.
          schema: {type: string}
        - $ref: '#/components/parameters/createOnly'
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/documentPurpose'
      requestBody:
        required: true
        content:
          application/json:
            example: {db: {host: db1, pool: 20}, color: blue}
            schema: {$ref: '#/components/schemas/Document'}
      responses:
        '200':
          description: What has changed, or would change. Only a dry run has an `ETag`.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            ETag: {$ref: '#/components/headers/etag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Edit'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '428': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    patch:
      tags: [data]
      operationId: mergeDocument
      summary: Merge changes into a subtree, in one transaction.
      description: |
        The body is a merge patch (RFC 7396): objects are merged, `null` deletes a znode with its
        children, and any other value replaces both. Otherwise this is like `PUT`, but needs no
        `If-Match`, and the client must be allowed to read only what the patch names, replaces or
        deletes. Patches of different keys do not collide.
      parameters:
        - name: dryRun
          in: query
          description: >-
            Changes nothing, and needs only the role `read`. The response has the old and new values, and
            the document's present `ETag`. If you cannot read the whole document, or a protected part stays, the `ETag` is the
            response's `plan`.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: acl
          in: query
          description: >-
            The ACL of the document's new znodes, as JSON. An existing znode that gets a value must have
            this ACL already (400 otherwise). Proxies may log a URL, so prefer the
            scheme `auth` to the hash of a password.
          schema: {type: string}
        - name: values
          in: query
          description: >-
            As for `PUT`.
          schema: {enum: [exact]}
        - name: prune
          in: query
          description: >-
            With `false`, a patch deletes nothing: `null` is stored, and a plain value in the place
            of a folder gets 409 `not-empty`.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: If-Match
          in: header
          description: >-
            The document's `ETag`, or `*` if it only has to exist. The tag of a missing one is
            `"0"`. With the `plan` of a dry run, the write makes exactly those changes.
          schema: {type: string}
        - $ref: '#/components/parameters/createOnly'
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/documentPurpose'
      requestBody:
        required: true
        content:
          application/json:
            example: {db: {pool: 30}}
            schema: {$ref: '#/components/schemas/Document'}
      responses:
        '200':
          description: What has changed, or would change. Only a dry run has an `ETag`.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            ETag: {$ref: '#/components/headers/etag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Edit'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/search/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: searchNames
      summary: Find the znodes below a path by their names or values.
      description: |
        Parents come before their children. A page ends after about 60,000 znodes were looked at, so
        it can be empty and still have a `next`. Each page shows the state of its own moment.
      parameters:
        - name: name
          in: query
          required: true
          description: >-
            A part of a name, or a whole name in which `*` stands for anything. The case of ASCII
            letters does not matter. With slashes, as in `db/host`, the folders above must match too.
          schema: {type: string, minLength: 1, maxLength: 256}
          example: host
        - name: value
          in: query
          description: >-
            Only znodes whose value has this part, in any case of ASCII letters. The path itself is searched too.
          schema: {type: string, minLength: 1, maxLength: 256}
        - name: limit
          in: query
          description: >-
            The most paths on a page.
          schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}
        - name: cursor
          in: query
          description: >-
            The `next` of the previous page.
          schema: {type: string}
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
      responses:
        '200':
          description: A page of paths.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Matches'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/sizes/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: readSizes
      summary: The size of a subtree, and its largest children.
      description: |
        The node visits each znode, so do not poll a large subtree. A quota shows its usage at once.
      parameters:
        - name: limit
          in: query
          description: >-
            How many children are listed.
          schema: {type: integer, minimum: 0, maximum: 1000, default: 20}
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
      responses:
        '200':
          description: The sizes.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Sizes'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/targets/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [recipes]
      operationId: readTargets
      summary: The registrations below a path, for Prometheus' `http_sd_configs`.
      description: |
        Each leaf with an address is a target: `host:port`, an HTTP URL, or JSON with `address` or
        `host`, `port` and optional `labels`. Other leaves are left out, and a missing folder gives
        an empty list. Znodes that an ACL hides from you are left out with their children, and so are
        those below the 30th level. More than 20,000 znodes or 16 MiB give 413.

        The entries of a lock or election count only if the path names that lock or election.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
      responses:
        '200':
          description: The targets.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: array
                items: {$ref: '#/components/schemas/TargetGroup'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/acl/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: readACL
      summary: A znode's access control list.
      description: |
        Requires the permission `read` or `admin`. Without `admin`, password digests are not shown.
        With a wait and `If-None-Match`, the request waits until the tag changes.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
      responses:
        '200':
          description: The access control list.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ACL'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [data]
      operationId: putACL
      summary: Replace a znode's access control list.
      parameters:
        - $ref: '#/components/parameters/fence'
        - name: version
          in: query
          description: The `aversion` that the znode must have; -1 for any.
          schema: {type: integer, format: int32}
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/message'
      requestBody:
        required: true
        content:
          application/json:
            example:
              - {scheme: world, id: anyone, perms: [read]}
              - {scheme: ip, id: 127.0.0.1, perms: [read, write, create, delete, admin]}
            schema: {$ref: '#/components/schemas/ACL'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/transactions:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [data]
      operationId: transact
      summary: 'Several writes in one transaction: all are applied, or none.'
      description: >-
        Operations that create or change an entry of a lock or election are refused with 403.
      parameters:
        - $ref: '#/components/parameters/retype'
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/purpose'
      requestBody:
        required: true
        content:
          application/json:
            example:
              operations:
                - {op: put, path: /example/db/host, text: db2, parents: true}
                - {op: put, path: /example/db/pool, text: '30', parents: true}
            schema:
              type: object
              required: [operations]
              additionalProperties: false
              properties:
                operations:
                  type: array
                  minItems: 1
                  items: {$ref: '#/components/schemas/TransactionOperation'}
      responses:
        '200':
          description: All operations were applied.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Condition: {$ref: '#/components/headers/condition'}
          content:
            application/json:
              schema:
                type: object
                required: [zxid, results]
                properties:
                  zxid: {$ref: '#/components/schemas/Zxid'}
                  results:
                    type: array
                    items: {$ref: '#/components/schemas/TransactionResult'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '400': {$ref: '#/components/responses/TransactionProblem'}
        '401': {$ref: '#/components/responses/TransactionProblem'}
        '403': {$ref: '#/components/responses/TransactionProblem'}
        '404': {$ref: '#/components/responses/TransactionProblem'}
        '409': {$ref: '#/components/responses/TransactionProblem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/TransactionProblem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/reads:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [data]
      operationId: readSeveral
      summary: Several reads of the same state.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
      requestBody:
        required: true
        content:
          application/json:
            example: {operations: [{op: get, path: /example}, {op: children, path: /example}]}
            schema:
              type: object
              required: [operations]
              additionalProperties: false
              properties:
                operations:
                  type: array
                  minItems: 1
                  maxItems: 10000
                  items:
                    type: object
                    required: [op, path]
                    additionalProperties: false
                    properties:
                      op: {enum: [get, children]}
                      path: {$ref: '#/components/schemas/Path'}
      responses:
        '200':
          description: One result for each operation, each with its own status.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
          content:
            application/json:
              schema:
                type: object
                required: [zxid, results]
                properties:
                  zxid: {$ref: '#/components/schemas/Zxid'}
                  results:
                    type: array
                    items:
                      type: object
                      required: [status, path]
                      properties:
                        status: {type: integer}
                        path: {$ref: '#/components/schemas/Path'}
                        code: {type: string}
                        protected: {type: boolean, description: Present if an ACL hides the value from some clients.}
                      additionalProperties: true
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/outcomes/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: The `Idempotency-Key` of a write. Send the same credentials as with the write.
        schema: {$ref: '#/components/schemas/IdempotencyKey'}
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [data]
      operationId: readOutcome
      summary: Whether the write with this key was applied, and its response.
      description: |
        The read is linearizable. 404 `no-outcome` means that the write is not applied so far. A
        copy may still be on its way, so send the write again with the same key, or cancel the key.
      responses:
        '200':
          description: The key is used.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Outcome'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [data]
      operationId: cancelKey
      summary: Make sure that no write with this key is applied later.
      description: If a write with this key is applied already, the response is 409 `already-committed`.
      responses:
        '204':
          description: The key is cancelled.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/quotas/{path}:
    get:
      tags: [data]
      operationId: readQuota
      summary: The hard limits of a subtree, and how much it uses.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200': {$ref: '#/components/responses/Quota'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [data]
      operationId: putQuota
      summary: Set the hard limits of a subtree.
      description: |
        For administrators. From now on, a write that would exceed a limit is refused with 507
        `quota`. Deletes and writes that add nothing always work. The subtree need not exist. It
        must neither contain nor be inside a subtree with a quota (409 `quota-overlap`). A ZooKeeper
        leader checks the limits only with `enforceQuota=true`.
      parameters:
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/session'
      requestBody:
        required: true
        content:
          application/json:
            example: {maxZnodes: 10000, maxBytes: 10000000}
            schema:
              type: object
              description: Has at least one limit. A missing limit is removed.
              additionalProperties: false
              properties:
                maxZnodes: {$ref: '#/components/schemas/Limit'}
                maxBytes: {$ref: '#/components/schemas/Limit'}
      responses:
        '200': {$ref: '#/components/responses/Quota'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    delete:
      tags: [data]
      operationId: deleteQuota
      summary: Remove the quota of a subtree.
      description: For administrators.
      parameters:
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/session'
      responses:
        '204':
          description: The quota was removed.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}

  /v1/events:
    get:
      tags: [events]
      operationId: readEvents
      summary: Changes of znodes, from a cursor on.
      description: |
        Events come in the order of zxids. If each request continues from the last cursor, no event
        is missing and none is repeated, even if the requests go to different nodes. The client gets
        an event only if the znode's ACL allowed it to read the znode at that moment and, if the
        znode still exists, its current ACL allows this too. Events of `/aviary` and `/zookeeper`
        are left out if `path` is above them.

        As JSON (the default), the request is answered at once. With a wait, it stays open until there
        is an event. If the wait ends without one, the response is 200 without events, and `next` has
        advanced.
        The events of one transaction are never split between two answers, so there may be more than
        `limit`.

        As `text/event-stream` (Server-Sent Events), the stream lasts until the client disconnects.
        The first message is a `bookmark` with the cursor at which the stream starts. Each event is
        a message named after its type, with its cursor as `id`. Every 15 s the node also sends a
        comment, or a `bookmark` if the cursor has advanced. `reset` means that the client's cursor
        cannot be used. It contains the current cursor: read the state again, and events continue
        from there. `bye` means that the node is stopping, has had no leader for 3.5 s, or has no
        memory for events that the client has not read: reconnect to get the rest. Instead of 503, the
        client gets a stream that ends at once, because an `EventSource` reconnects only after 200.

        As `application/x-ndjson`, each line is an event with its `cursor`. Without a wait, the
        answer ends after the newest event. With a wait, it ends when the wait is over. The last
        line says why the response has ended.

        A node that has had no leader for 3.5 s cannot know that nothing has happened. It answers 503
        `electing` instead of an empty batch, and refuses a new stream of lines.
      parameters:
        - name: path
          in: query
          required: true
          description: Up to 1,000 paths, if they fit into `http.head.max`. The znodes need not exist.
          style: form
          explode: true
          schema:
            type: array
            minItems: 1
            maxItems: 1000
            items: {$ref: '#/components/schemas/Path'}
          example: [/example]
        - name: scope
          in: query
          description: |
            `node`: the paths themselves. `children`: their direct children. `subtree`: the paths
            and everything below them.
          schema: {enum: [node, children, subtree], default: node}
        - name: types
          in: query
          description: |
            The types of events, with commas between them. The default is all types, but `children`
            only with `scope=node`.
          # Not an array: openapi-python-client ignores `explode: false`, and repeats the parameter.
          schema:
            type: string
            pattern: '^(created|changed|deleted|children|acl)(,(created|changed|deleted|children|acl))*$'
            examples: ['created,deleted']
        - name: since
          in: query
          description: |
            Where to start: after a cursor; after a zxid, which means after that whole transaction;
            `now`; or `oldest`. If this node has not applied the cursor's transaction yet, the
            request waits for it.
          schema: {type: string, default: now}
        - name: limit
          in: query
          description: How many events a JSON answer contains. The last transaction may exceed it.
          schema: {type: integer, minimum: 1, maximum: 10000, default: 500}
        - name: include
          in: query
          description: |
            `value` adds the new value to the events `created` and `changed`. `previous` adds the
            earlier value and stat to `changed` and `deleted`. `author` adds the author and the message,
            if you may read the history.
          schema:
            enum: [value, previous, author, 'value,previous', 'value,author', 'previous,author', 'value,previous,author']
        - name: credentials
          in: query
          description: |
            `required`: a request without credentials gets 401. Without this parameter, it gets only
            the events that everyone may see. If a request with credentials is redirected to another
            node, the new address has this parameter. Many clients do not send their credentials to
            the new address, and would not notice that events are missing.
          schema: {type: string, enum: [required]}
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - name: Last-Event-ID
          in: header
          description: 'For Server-Sent Events: replaces `since`. Browsers send it automatically.'
          schema: {type: string}
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/session'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
      responses:
        '200':
          description: The events; there may be none.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Events'}
            text/event-stream:
              schema:
                type: string
                description: |
                  The data of a message is an `Event`. For `bookmark`, `reset` and `bye`, it is an
                  object with a `cursor`.
            application/x-ndjson:
              schema:
                type: string
                description: Each line is an `EventLine`.
        '307':
          description: |
            This node's history does not reach back to the cursor, but another node's does.
            Server-Sent Events are not redirected, because a web page may not follow a redirect to
            another origin. The stream waits until this node has the missing part, and sends `reset`
            if that fails.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410':
          description: |
            `cursor-expired`: no node's history reaches back to the cursor. The response contains the
            `oldest` and the `current` cursor of this node. `cursor-diverged`: the cursor belongs to
            another ensemble, or to a discarded part of the history. `session-expired`: the session
            has ended.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/CursorProblem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/history:
    get:
      tags: [history]
      operationId: readHistory
      summary: The transactions that changed a path, newest first.
      description: |
        There is one entry for each znode that a transaction changed. Changes of `/aviary` and
        `/zookeeper` are left out if `path` is above them. A client with a name needs the role `read`,
        and an anonymous one the role `owner`.
      security: [{}, {admin: []}]
      parameters:
        - name: path
          in: query
          required: true
          description: The znode need not exist.
          schema: {$ref: '#/components/schemas/Path'}
          example: /example
        - name: scope
          in: query
          description: >-
            `node`: the path itself. `children`: its direct children. `subtree`: the path and
            everything below it.
          schema: {enum: [node, children, subtree], default: node}
        - name: since
          in: query
          description: |
            Only transactions after this cursor, zxid or time are listed. By default, as far back as
            this node's history reaches.
          schema: {type: string}
        - name: author
          in: query
          description: >-
            Only the transactions of this client. With `author` or `except`, a page can be empty and
            still have a `next`.
          schema: {type: string}
        - name: except
          in: query
          description: A subtree below `path` to leave out. Can be repeated.
          schema: {type: array, items: {$ref: '#/components/schemas/Path'}}
        - name: limit
          in: query
          description: |
            How many entries a page contains. The entries of one transaction are always on the same
            page, so there may be more. A page also ends after 8 MiB.
          schema: {type: integer, minimum: 1, maximum: 10000, default: 500}
        - name: cursor
          in: query
          description: The `next` of the previous page.
          schema: {$ref: '#/components/schemas/Cursor'}
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/session'
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
      responses:
        '200':
          description: A page of transactions.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [transactions, next]
                properties:
                  hint: {type: string, description: For people; present if the request probably meant something else.}
                  transactions:
                    type: array
                    items: {$ref: '#/components/schemas/HistoryLine'}
                  beginning:
                    description: Present if the list ends because this node has no earlier history.
                    type: object
                    properties:
                      after: {$ref: '#/components/schemas/Zxid'}
                      time: {type: [integer, 'null'], format: int64, description: The time of the first change that it has.}
                      fetching: {type: boolean, description: Present while it gets earlier history from another member.}
                  next:
                    description: Null if this is the last page.
                    oneOf: [{$ref: '#/components/schemas/Cursor'}, {type: 'null'}]
        '307':
          description: This node's history does not reach back to `since`, but another node's does.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/HistoryGone'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/copies:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [data]
      operationId: copySubtree
      summary: Copy or move a znode and all below it, in one transaction.
      description: |
        Values, types, modes and ACLs stay, and a queue keeps its counter. The new path must not exist;
        its missing parents are created. A copy leaves out ephemerals, and lists them in `skipped`. The
        move of a subtree with an ephemeral gets 409 `in-use`. A move with `inherit` first protects each
        value of the source, in a transaction of its own.

        A copy has the source as it was at `sourceZxid`, with every write that was acknowledged before
        the request. Writes between `sourceZxid` and `zxid` are not in it. A move loses no write.
      parameters:
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
        - $ref: '#/components/parameters/purpose'
      requestBody:
        required: true
        content:
          application/json:
            example: {from: /example, to: /example-copy}
            schema:
              type: object
              required: [from, to]
              additionalProperties: false
              properties:
                from: {$ref: '#/components/schemas/Path'}
                to: {$ref: '#/components/schemas/Path'}
                move: {type: boolean, default: false, description: Also deletes the source.}
                acl:
                  description: >-
                    What happens to open znodes if the new folder is protected. Without it, the
                    response is then 409 `open-acl`. Only `keep` lets a value enter a public subtree.
                  enum: [keep, inherit]
      responses:
        '200':
          description: What has changed.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Edit'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/undo:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [history]
      operationId: undo
      summary: Revert one transaction by another one; for owners.
      description: |
        Later transactions stay. Deleted znodes return with their values, modes and ACLs. The response
        is 409 `cannot-undo` if a znode differs from what the transaction left, if a created one has new
        children, if a deleted one has lost its parent, and for ephemerals, sessions, members and
        quotas. It is also 409 for a write that has changed nothing. If the undo is too large, the
        problem names the rollback that works, in `rollbackPath` and `rollbackTo`. If several subtrees
        need a rollback each, only `detail` has their paths.

        If the transaction has deleted ephemerals together with other znodes, the others return, and
        `skipped` lists the ephemerals. A deleted folder may exist again, if it has its earlier mode and
        ACL and no value.

        The undo of an ACL change records no `Idempotency-Key`. A copy of it gets 409.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/fence'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/message'
      requestBody:
        required: true
        content:
          application/json:
            example: {zxid: '0000000100000007', dryRun: true}
            schema:
              type: object
              required: [zxid]
              additionalProperties: false
              properties:
                zxid: {$ref: '#/components/schemas/Zxid'}
                dryRun: {type: boolean, default: false}
      responses:
        '200':
          description: What has changed, or would change.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Edit'}
        '204': {$ref: '#/components/responses/AnswerGone'}
        '307':
          description: Only another node's history reaches back that far.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/forget:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [history]
      operationId: forget
      summary: Withdraw the earlier values of a subtree; for administrators.
      description: |
        Values at and below the path that were replaced or deleted until now can no longer be read,
        undone or rolled back to: such requests get 410 `forgotten`. Present values stay. Events and
        the history go on without the values.

        This cannot be undone, so it needs `If-Match` with the `ETag` of a dry run. The response is 409
        `needs-upgrade` unless all members are known to run Aviary.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/fence'
        - name: If-Match
          in: header
          description: The `ETag` of the dry run.
          schema: {type: string}
      requestBody:
        required: true
        content:
          application/json:
            example: {path: /example, dryRun: true}
            schema:
              type: object
              required: [path]
              additionalProperties: false
              properties:
                path: {$ref: '#/components/schemas/Path'}
                dryRun: {type: boolean, default: false}
      responses:
        '200':
          description: The values are forgotten. Only a dry run has an `ETag`.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            ETag: {$ref: '#/components/headers/etag'}
          content:
            application/json:
              schema:
                type: object
                required: [path, exists]
                properties:
                  path: {$ref: '#/components/schemas/Path'}
                  exists: {type: boolean, description: Whether the znode exists now.}
                  zxid: {$ref: '#/components/schemas/Zxid'}
                  unconfirmed:
                    description: The members that have not confirmed it within three seconds.
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '428': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/rollbacks:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/session'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
    post:
      tags: [history]
      operationId: rollBack
      summary: Restore an earlier state of a subtree; for owners.
      description: |
        Restores which znodes exist at and below `path`, and their data and modes. This is an
        ordinary transaction with a new zxid, or several transactions if `atomic` is false. The
        history is not changed. Ephemerals belong to their sessions: none is created, and existing
        ones stay, together with the znodes above them. If a znode had a different mode at the
        earlier moment, it is deleted and created again, with everything below it. If a znode was
        deleted and created again since that moment, but has the same mode and data, it is not
        changed. `/aviary` and `/zookeeper` are never changed.

        Send a dry run first. Its response is the difference, with an `ETag`. Then send the same
        request with this `ETag` in `If-Match`. The changes are applied only if the difference is
        still the same: the leader checks that nothing in the subtree has changed since the
        comparison, apart from ephemerals and the paths of `except`. A folder that returns does not use
        its sequence numbers again.

        The ACLs of existing znodes are restored only with `restoreAcl`. They are set at the end,
        one by one, because a transaction cannot contain them. Until then, a restored value has the
        present ACL. If another client changes the subtree before all ACLs are set, the response is a
        problem with the `outcome` `applied`, and with the numbers of applied changes.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/fence'
        - name: If-Match
          in: header
          description: >-
            The `ETag` of the dry run. Required, except for a dry run itself. If `atomic` is false, `*`
            approves whatever the difference is, so that other clients' writes do not stop the rollback.
          schema: {type: string}
        - $ref: '#/components/parameters/message'
      requestBody:
        required: true
        content:
          application/json:
            example: {path: /example, to: 10m, dryRun: true}
            schema:
              type: object
              required: [to, path]
              additionalProperties: false
              properties:
                to:
                  description: The moment. A number means seconds or milliseconds since 1970.
                  oneOf:
                    - $ref: '#/components/schemas/Point'
                    - {type: integer, format: int64, minimum: 0}
                path: {$ref: '#/components/schemas/Path'}
                except:
                  description: >-
                    Paths below `path` that stay as they are, with everything below them. Their
                    ancestors are neither deleted nor created again. They can have 128 KiB together.
                  type: array
                  maxItems: 1000
                  items: {$ref: '#/components/schemas/Path'}
                dryRun: {type: boolean, default: false}
                restoreAcl: {type: boolean, default: false}
                atomic:
                  description: If false, several transactions may be used.
                  type: boolean
                  default: true
                limit:
                  description: How many znodes of each kind a dry run lists at most.
                  type: integer
                  minimum: 1
                  maximum: 10000
                  default: 1000
      responses:
        '200':
          description: For a dry run, the difference; otherwise, the numbers of applied changes.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            ETag: {$ref: '#/components/headers/etag'}
          content:
            application/json:
              schema:
                # With `oneOf`, or in the other order, openapi-generator's Python client fails.
                anyOf:
                  - $ref: '#/components/schemas/TreeChange'
                  - $ref: '#/components/schemas/Difference'
        '307':
          description: >-
            This node's history does not reach back to that moment, but another node's does.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/HistoryGone'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '428': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/tree/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/session'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
    get:
      tags: [backup]
      operationId: exportTree
      summary: Export a subtree as lines of JSON; for owners.
      description: |
        Each line is one znode, parents first (`TreeLine`). All lines show the same state. The
        answer is sent while it is written, so the export of a large tree needs hardly any memory.
        ACLs do not hide znodes from the export. Otherwise an import with `prune` would delete the
        missing znodes.

        `/aviary` and `/zookeeper` are left out of the export of a znode above them. A request to
        export one of them gets 403, except for `/zookeeper/quota`.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/at'
        - name: depth
          in: query
          description: How many levels below the znode are exported; all by default.
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
      responses:
        '200':
          description: The subtree.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
          content:
            application/x-ndjson:
              schema:
                type: string
                format: binary
                description: Each line is a `TreeLine`.
        '307':
          description: >-
            This node's history does not reach back to that moment, but another node's does.
          headers:
            Location: {schema: {type: string, format: uri}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/HistoryGone'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [backup]
      operationId: importTree
      summary: Change a subtree to the state in the body; for owners.
      description: |
        The body is an export or a snapshot file, of at most `http.import.max` bytes. A snapshot
        must be complete and exact, which means that it contains the state after one transaction.
        Only the subtree at the same path is used. The node stores the body on its disk and checks
        it before it changes anything.

        Znodes that exist only in the body are created. `onConflict` and `prune` decide about the
        other znodes. Ephemerals in the body are ignored. Existing ephemerals stay, and so do the
        znodes above them. To replace a znode by one with a different mode, it is deleted and
        created again, with everything below it. The ACLs of existing znodes are set at the end, one
        by one, because a transaction cannot contain them.

        By default there is one transaction, so all changes are applied or none. This requires an
        Aviary leader. With `atomic=false` there are several transactions. Deletions come first, the
        deepest znodes before their parents; then the rest, parents before children. With `If-Match`,
        each znode is changed only if it is still the same as when it was compared with the body.
        If a problem occurs when some changes are already applied, its `outcome` is
        `applied`, and it contains the numbers of applied changes. To continue, send the request
        again, with `If-Match: *`.

        Without `If-Match`, the response is 409 `in-use` if the import would rewind what a dry run lists
        as `inUse`. The problem has that list too.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/fence'
        - name: onConflict
          in: query
          description: |
            For znodes that exist with a different value, mode or ACL. `fail`: nothing is changed,
            and the response is 409. `skip`: they stay as they are. `replace`: they are replaced.
          schema: {enum: [fail, skip, replace], default: fail}
        - $ref: '#/components/parameters/parents'
        - name: prune
          in: query
          description: Deletes znodes that are not in the body.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: atomic
          in: query
          description: If false, several transactions may be used.
          schema: {type: boolean, default: true}
        - name: dryRun
          in: query
          description: Changes nothing. The response is the difference, with an `ETag`.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: except
          in: query
          description: A full path below the imported one that stays as it is, with all below it. Can be repeated.
          schema: {type: array, maxItems: 1000, items: {type: string}}
        - name: acl
          in: query
          description: >-
            With `inherit`, the ACLs in the body that are open to all count as missing. With `keep`, they
            stay. Without the parameter, the response is 409 `open-acl` if the import would open a protected
            znode, or create an open one in a protected folder.
          schema: {enum: [keep, inherit]}
        - name: If-Match
          in: header
          description: >-
            The `ETag` of a dry run. The import is applied only if the difference is still the same. `*`
            approves any difference.
          schema: {type: string}
        - $ref: '#/components/parameters/message'
      requestBody:
        required: true
        content:
          # An export or a snapshot file. The node recognizes the format by the first bytes.
          application/octet-stream:
            example: |
              {"path":"/"}
              {"path":"/color","text":"blue"}
            schema: {type: string, format: binary}
          # One line, of which there may be any number; the first has the path `/`.
          application/x-ndjson:
            example: {path: /}
            schema: {$ref: '#/components/schemas/TreeLine'}
      responses:
        '200':
          description: For a dry run, the difference; otherwise, the numbers of applied changes.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            ETag: {$ref: '#/components/headers/etag'}
          content:
            application/json:
              schema:
                # With `oneOf`, or in the other order, openapi-generator's Python client fails.
                anyOf:
                  - $ref: '#/components/schemas/TreeChange'
                  - $ref: '#/components/schemas/Difference'
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/timeline:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: readTimeline
      summary: Up to a week of the ensemble, with its outages, its load, each member's role and people's changes.
      description: |
        Each node keeps this in a file of its own. A node that has restarted, or was paused or cut off,
        asks another member for what it has missed, a few seconds after it has a leader again. Times are
        milliseconds since 1970, by this node's clock; those of `changes` are by the leader's.

        A long period is coarser: samples are longer, short spans are left out, and frequent elections
        and changes merge.
      parameters:
        - name: since
          in: query
          description: A time, or an age such as `1d`. The default is an hour ago.
          schema: {type: string}
          example: 1d
        - name: until
          in: query
          description: A time or an age. The default is now.
          schema: {type: string}
      responses:
        '200':
          description: Each list begins with its oldest entry.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Timeline'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Problem'}

  /v1/whoami:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: whoAmI
      summary: Who this node thinks you are. Needs no role.
      responses:
        '200':
          description: The role, and the identities that are compared with ACLs.
          content:
            application/json:
              schema:
                type: object
                required: [name, role, subtrees, identities]
                properties:
                  name:
                    description: The owner of the token or certificate.
                    type: [string, 'null']
                  role: {enum: [none, read, write, owner, admin]}
                  expires: {type: integer, format: int64, description: 'When a token of the ensemble ends, in milliseconds since 1970.'}
                  issuer: {type: string, description: The name of a JWT's issuer.}
                  rules: {type: array, items: {type: string}, description: The rules that a JWT matches.}
                  claims: {type: object, description: The verified claims of a JWT.}
                  public: {type: array, items: {type: string}, description: The public subtrees in which the client has a role.}
                  subtrees:
                    description: Where the token or certificate has which role. `role` is the highest.
                    type: array
                    items:
                      type: object
                      required: [path, role]
                      properties:
                        path: {type: string}
                        role: {type: string}
                  identities:
                    description: Of a `digest` identity, only the user is shown.
                    type: array
                    items:
                      type: object
                      required: [scheme, id]
                      properties:
                        scheme: {type: string}
                        id: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/cluster/members:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: listMembers
      summary: The list of members. `/v1/cluster` shows how they are.
      parameters:
        - $ref: '#/components/parameters/membersConsistency'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
      responses:
        '200': {$ref: '#/components/responses/Members'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [cluster]
      operationId: addMember
      summary: Add a member; for administrators.
      description: |
        By default, the new member is an observer with the ports 2888 and 3888. Start it, and then
        make it a participant. `aviary join` does all three steps.

        All changes need `reconfigEnabled=true` on all members (409 `static-members`). There is one
        change at a time (409 `change-in-progress`). A change is refused if too few of the new voters
        follow the leader (409 `would-lose-quorum`).
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/ifMembers'
      requestBody:
        required: true
        content:
          application/json:
            example: {id: 4, host: node4.example.com}
            schema:
              type: object
              additionalProperties: false
              required: [id, host]
              properties:
                id: {$ref: '#/components/schemas/MemberID'}
                role: {$ref: '#/components/schemas/MemberRole'}
                host: {$ref: '#/components/schemas/Host'}
                quorumPort: {$ref: '#/components/schemas/Port'}
                electionPort: {$ref: '#/components/schemas/Port'}
                client: {$ref: '#/components/schemas/ClientAddress'}
      responses:
        '201': {$ref: '#/components/responses/Members'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/members/{member}:
    parameters:
      - name: member
        in: path
        required: true
        schema: {$ref: '#/components/schemas/MemberID'}
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    patch:
      tags: [cluster]
      operationId: changeMember
      summary: Change the role or the address of a member; for administrators.
      description: |
        What the body leaves out stays as it is. An observer can become a participant only while it
        is synchronized. With `replaces`, another member is removed in the same step, and this
        member becomes a participant if that one was. A member with a new address ends, and must be
        started with its new line `server.N`.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/ifMembers'
        - $ref: '#/components/parameters/forceRemoval'
      requestBody:
        required: true
        content:
          application/json:
            example: {role: participant}
            schema:
              type: object
              additionalProperties: false
              properties:
                replaces: {$ref: '#/components/schemas/MemberID'}
                role: {$ref: '#/components/schemas/MemberRole'}
                host: {$ref: '#/components/schemas/Host'}
                quorumPort: {$ref: '#/components/schemas/Port'}
                electionPort: {$ref: '#/components/schemas/Port'}
                client: {$ref: '#/components/schemas/ClientAddress'}
      responses:
        '200': {$ref: '#/components/responses/Members'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    delete:
      tags: [cluster]
      operationId: removeMember
      summary: Remove a member; for administrators.
      description: |
        A removed leader gives its role to another voter. A removed member continues as an observer
        until it is stopped, but only for a minute if the members use TLS.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/ifMembers'
        - $ref: '#/components/parameters/forceRemoval'
      responses:
        '200': {$ref: '#/components/responses/Members'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/leadership:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [cluster]
      operationId: handOver
      summary: Make a voter the leader; for administrators.
      description: |
        There is no election, and requests only wait a moment. This also works with static members.
        The old and the new leader must run Aviary (501 `needs-aviary-leader`, 409 `cannot-lead`).
        A voter that refuses writes, is far behind, or is stopping gets `cannot-lead` too.
      security: [{}, {admin: []}]
      requestBody:
        required: true
        content:
          application/json:
            example: {to: 1}
            schema:
              type: object
              additionalProperties: false
              required: [to]
              properties:
                to: {$ref: '#/components/schemas/MemberID'}
      responses:
        '200':
          description: The server leads.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [leader, epoch]
                properties:
                  leader: {$ref: '#/components/schemas/MemberID'}
                  epoch: {type: integer, format: int64}
                  returnsTo:
                    description: >-
                      The voters with `cluster.preferredLeader`, unless the new leader is one. It will
                      hand over to one of them after a minute or more.
                    type: array
                    items: {$ref: '#/components/schemas/MemberID'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '501': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/secret:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [cluster]
      operationId: replaceSecret
      summary: Replaces the ensemble's secret; for administrators.
      description: |
        The ensemble's secret signs the secrets of sessions, and the requests between members. The
        earlier one stays valid until the next call, so open sessions continue.
      security: [{}, {admin: []}]
      parameters:
        - name: revoke
          in: query
          description: Makes the earlier secret invalid at once. The secrets of all sessions stop working.
          schema: {type: boolean}
      responses:
        '204':
          description: The secret was replaced.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/access:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [access]
      operationId: listAccess
      summary: The clients and their rights; for administrators.
      description: |
        Also lists the lines of this node's `http.tokens` that were not taken over. Needs a quorum.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The clients, by name.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [replicated, entries]
                properties:
                  replicated: {type: boolean, description: Whether the ensemble keeps the tokens.}
                  issuers: {type: array, items: {$ref: '#/components/schemas/Issuer'}}
                  rules: {type: array, items: {$ref: '#/components/schemas/Rule'}}
                  warnings: {type: array, items: {type: string}, description: A sentence for each rule that any project of a CI service can match.}
                  public:
                    description: The subtrees that anybody may read.
                    type: array
                    items: {$ref: '#/components/schemas/Path'}
                  entries:
                    description: One for each token or certificate. During an overlap, a name has several.
                    type: array
                    items:
                      type: object
                      required: [name, rights, kind, source, created, expires, expired]
                      properties:
                        name: {type: string}
                        rights:
                          description: A role for the whole tree, such as `read`, and roles with subtrees, such as `owner:/app`.
                          type: array
                          items: {type: string}
                        kind: {type: string, enum: [token, certificate]}
                        source: {type: string, enum: [ensemble, file]}
                        created: {type: [integer, 'null'], format: int64, description: In milliseconds since 1970.}
                        expires: {type: [integer, 'null'], format: int64, description: In milliseconds since 1970; null for never.}
                        expired: {type: boolean}
                        maker: {type: [string, 'null'], description: 'The administrator who has made the token, if that is known.'}
                  invitations:
                    description: The invitations with which a node can still join.
                    type: array
                    items:
                      type: object
                      required: [id, maker, expires]
                      properties:
                        id: {type: string}
                        maker: {type: [string, 'null'], description: The administrator's name; null if it is unknown.}
                        expires: {type: integer, format: int64, description: In milliseconds since 1970.}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [access]
      operationId: enableAccess
      summary: Turn replicated access on; for administrators.
      description: |
        Takes over the lines of `http.tokens`, which have no effect afterwards. This cannot be undone, and
        ZooKeeper servers can no longer be members. A later call takes over new lines.
        The response is 409 `needs-upgrade` if a member is too old or down, and `tokens-differ` if the files differ.
      security: [{}, {admin: []}]
      parameters:
        - name: dryRun
          in: query
          description: Only checks the request, and changes nothing.
          schema: {type: boolean}
      responses:
        '200':
          description: Access is replicated.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [names]
                properties:
                  names:
                    description: The names that were taken over.
                    type: array
                    items: {type: string}
                  unconfirmed:
                    description: The members that have not confirmed it within three seconds.
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    post:
      tags: [access]
      operationId: addAccess
      summary: Make a token; for administrators.
      description: |
        Only this response has the token. If the response is lost, send the request again with `replace`.
      security: [{}, {admin: []}]
      requestBody:
        required: true
        content:
          application/json:
            example: {name: example, rights: ['write:/example'], expiresIn: 90d}
            schema:
              type: object
              additionalProperties: false
              required: [name]
              properties:
                name: {type: string, description: 'At most 64 ASCII letters, digits and `._-@+`.'}
                rights:
                  description: A role for the whole tree, such as `read`, and roles with subtrees, such as `owner:/app`.
                  type: array
                  items: {type: string}
                expiresIn: {type: string, description: A duration such as `90d`. At most ten years.}
                replace:
                  description: Replaces the token of this name. Its rights and its lifetime are the defaults.
                  type: boolean
                  default: false
                overlap: {type: string, description: For how long the replaced token stays valid. The default is `0s`.}
      responses:
        '201':
          description: The new token.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [name, token, rights, expires, unconfirmed]
                properties:
                  name: {type: string}
                  token: {type: string}
                  rights:
                    description: A role for the whole tree, such as `read`, and roles with subtrees, such as `owner:/app`.
                    type: array
                    items: {type: string}
                  expires: {type: [integer, 'null'], format: int64, description: In milliseconds since 1970; null for never.}
                  unconfirmed:
                    description: The members that have not confirmed the end of a token within three seconds.
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/clients:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [access]
      operationId: listClients
      summary: What each name asks of the ensemble; for administrators.
      description: |
        Adds up the counts of all members. Each keeps them in memory since its start, for 4,000 names.
        Further names count as `(others)`, and clients without a valid token or certificate as `(anonymous)`.
        The files of the dashboard and of the JavaScript client, and CORS preflight requests, are not counted.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The clients, the busiest first.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClientReport'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/issuers/{name}:
    parameters:
      - {name: name, in: path, required: true, description: A short name for the issuer., schema: {type: string}}
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    put:
      tags: [access]
      operationId: trustIssuer
      summary: Trust an issuer of JWTs; for administrators.
      description: |
        The node fetches the issuer's keys, or answers 409 `bad-issuer`. A second request replaces the settings
        and keeps the rules. Needs replicated access.
      security: [{}, {admin: []}]
      requestBody:
        required: true
        content:
          application/json:
            example: {url: 'https://login.example.com', audience: aviary}
            schema:
              type: object
              additionalProperties: false
              required: [audience]
              properties:
                url: {type: string, description: The claim `iss` of its tokens.}
                audience: {type: string, description: What the claim `aud` must contain.}
                nameClaim: {type: string, default: sub, description: The claim that names a token's owner.}
                signIn: {type: boolean, default: false, description: Whether the dashboard offers this issuer.}
                kubernetes: {type: boolean, default: false, description: Trusts the cluster of the node's pod instead of `url`.}
                ca: {type: string, description: The CA certificates for its HTTPS as PEM. By default those of the system.}
                keys: {type: array, items: {type: object}, description: Its JSON Web Keys. No node then calls the issuer.}
      responses:
        '200':
          description: The issuer is trusted.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Issuer'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    delete:
      tags: [access]
      operationId: distrustIssuer
      summary: Refuse an issuer's tokens, and remove its rules; for administrators.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The issuer is removed.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [rules, unconfirmed]
                properties:
                  rules: {type: array, items: {type: string}, description: The names of the removed rules.}
                  unconfirmed: {type: array, items: {type: integer}, description: 'After a change: the members that have not confirmed it within three seconds.'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/rules:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [access]
      operationId: addRule
      summary: Give rights to an issuer's tokens with certain claims; for administrators.
      description: |
        Rules and tokens share their names, and `DELETE /v1/access/{name}` removes either.
      security: [{}, {admin: []}]
      requestBody:
        required: true
        content:
          application/json:
            example: {name: operators, issuer: corp, claims: {groups: ops}, rights: ['read:/example']}
            schema:
              type: object
              additionalProperties: false
              required: [name, issuer, claims, rights]
              properties:
                name: {type: string, description: As for a token.}
                issuer: {type: string, description: The name of a trusted issuer.}
                claims: {type: object, additionalProperties: {type: string}, description: At most 20 claims that must all match.}
                rights: {type: array, items: {type: string}, description: As for a token.}
                replace: {type: boolean, default: false, description: Replaces a rule of this name.}
      responses:
        '201':
          description: The rule is in force.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Rule'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/sign-in:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [access]
      operationId: getSignIn
      summary: The issuer with which the dashboard signs in. Needs no role.
      responses:
        '200':
          description: No issuer or one.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [issuers]
                properties:
                  issuers:
                    type: array
                    items:
                      type: object
                      required: [name, url, clientId, authorizationEndpoint, tokenEndpoint, scope]
                      properties:
                        name: {type: string}
                        url: {type: string}
                        clientId: {type: string}
                        authorizationEndpoint: {type: string}
                        tokenEndpoint: {type: string}
                        scope: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /signed-in:
    parameters:
      - $ref: '#/components/parameters/ifNoneMatch'
      - $ref: '#/components/parameters/ifMatchRead'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [access]
      operationId: getSignedIn
      summary: The page to which an issuer sends the browser back. Needs no role.
      description: |
        The node ignores the query, which the page hands to the dashboard.
      responses:
        '200':
          description: The page.
          content:
            text/html:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/public/{path}:
    parameters:
      - $ref: '#/components/parameters/path'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    put:
      tags: [access]
      operationId: publishSubtree
      summary: Let anybody read a subtree; for administrators.
      description: |
        Clients without a role, and pages of any origin, can then read and follow its present values.
        Needs replicated access. The subtree need not exist.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The subtrees that are public now.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PublicSubtrees'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    delete:
      tags: [access]
      operationId: withdrawSubtree
      summary: End the public access at and below a path; for administrators.
      description: |
        Waits of public readers and streams end. The response is 404 `no-name` if nothing was public there.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The subtrees that are public now.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PublicSubtrees'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/access/{name}:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - name: name
        in: path
        required: true
        description: The name of the client.
        schema: {type: string}
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    put:
      tags: [access]
      operationId: setRights
      summary: Replace the rights of a name; for administrators.
      description: |
        Its tokens and certificates stay valid, and keep their expiry. Its open requests end, and its
        invitations do too if it loses the role `admin`. A name that has a line in `http.tokens` gets
        409 `name-in-file`, unless the line was taken over.
      security: [{}, {admin: []}]
      requestBody:
        required: true
        content:
          application/json:
            example: {rights: ['read:/app']}
            schema:
              type: object
              required: [rights]
              additionalProperties: false
              properties:
                rights:
                  description: Each is a role for the whole tree, or `role:subtree`.
                  type: array
                  minItems: 1
                  maxItems: 100
                  items: {type: string}
      responses:
        '200':
          description: The name has the new rights.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [name, previousRights, rights, invitations, unconfirmed]
                properties:
                  name: {type: string}
                  previousRights: {type: array, items: {type: string}}
                  rights: {type: array, items: {type: string}}
                  invitations:
                    description: The ids of the open invitations that have ended.
                    type: array
                    items: {type: string}
                  unconfirmed:
                    description: The members that have not confirmed the change within three seconds.
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
    delete:
      tags: [access]
      operationId: revokeAccess
      summary: Revoke all tokens and certificates of a name; for administrators.
      description: |
        The client's waits and streams end, and its sessions expire. A name that has a line in
        `http.tokens` gets 409 `name-in-file`, unless the line was taken over.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The name is revoked.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [name, unconfirmed]
                properties:
                  name: {type: string}
                  invitations:
                    description: The ids of the open invitations that have ended with the name.
                    type: array
                    items: {type: string}
                  unconfirmed:
                    description: The members that have not confirmed the end of a token within three seconds.
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/ca:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [access]
      operationId: getCA
      summary: The CA certificate of a managed ensemble.
      description: |
        Needs no credentials. Compare its fingerprint before you trust it.
      responses:
        '200':
          description: The certificate, as PEM.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            text/plain:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/cluster/standing:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [access]
      operationId: getStanding
      summary: Whether a declared node serves, or has data.
      description: |
        Nodes with `cluster.declared` ask each other before they found, join or restore. Needs no credentials.
      responses:
        '200':
          description: The node's standing.
          content:
            application/json:
              schema:
                type: object
                required: [state, restorable, declaration]
                properties:
                  state: {type: string, enum: [serving, leaderless, empty, waiting, restoring]}
                  restorable: {type: string, description: The zxid of its data or else of its newest backup.}
                  declaration: {type: string, description: A hash of `cluster.id` and `cluster.declared`.}
                  generation: {type: integer, format: int64, description: From a member. It grows with each restore.}
                  family: {type: array, items: {type: string}, description: The names of a member's ensemble and of those that it has replaced.}
                  voterCount: {type: integer, description: How many voters that ensemble has.}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/cluster/invitations:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [access]
      operationId: invite
      summary: Make an invitation for one new member; for administrators.
      description: |
        `aviary invite` puts the response into one code.
      security: [{}, {admin: []}]
      requestBody:
        content:
          application/json:
            example: {expiresIn: 1h}
            schema:
              type: object
              additionalProperties: false
              properties:
                expiresIn: {type: string, description: A duration of at most `7d`. The default is `1h`.}
      responses:
        '201':
          description: The invitation.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [secret, expires, nodes, ca]
                properties:
                  id: {type: string, description: The name by which it can be cancelled.}
                  secret: {type: string}
                  expires: {type: integer, format: int64, description: In milliseconds since 1970.}
                  nodes:
                    description: The URLs of the members.
                    type: array
                    items: {type: string}
                  ca: {type: string, description: The CA certificate as PEM.}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/invitations/{name}:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - name: name
        in: path
        required: true
        description: The `id` of the invitation, as `GET /v1/access` lists it.
        schema: {type: string}
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    delete:
      tags: [access]
      operationId: cancelInvitation
      summary: Cancel an invitation; for administrators.
      description: |
        An invitation that has added a member gets 409 `member-exists`.
      security: [{}, {admin: []}]
      responses:
        '204':
          description: The invitation has ended.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster/join:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    post:
      tags: [access]
      operationId: join
      summary: Use an invitation, and become an observer.
      description: |
        `aviary join` sends this request. It needs no credentials besides the invitation.
      parameters:
        - name: dryRun
          in: query
          description: Only checks the request, and changes nothing.
          schema: {type: boolean}
      requestBody:
        required: true
        content:
          application/json:
            example:
              secret: the-secret-of-the-invitation
              key: 2c70e12b7a0646f92279f427c7b38e7334d8e5389cff167a1dc30e73f826b683
              proof: c1cda26362828b69266512052b97cb3729e3b052e4ade47c0a1e3383defe73c7
              host: node4.example.com
            schema:
              type: object
              additionalProperties: false
              required: [secret, key, proof, host]
              properties:
                secret: {type: string}
                key: {type: string, description: The SHA-256 of the node's public key.}
                proof: {type: string, description: The SHA-256 of the file with its private key.}
                host: {type: string}
                quorumPort: {type: integer, default: 2888}
                electionPort: {type: integer, default: 3888}
                role: {type: string, enum: [participant, observer], description: Its role after the join.}
                replaces: {type: integer, description: The member whose place it takes.}
                declaredAs: {type: integer, description: The number of a declared node. Its secret comes from the CA's key.}
      responses:
        '200':
          description: What the new node needs.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [id, members, ensembles, generation, settings]
                properties:
                  id: {type: integer, description: The number of the new member.}
                  members: {type: string, description: The lines `server.N` and `version`.}
                  ensembles:
                    description: The name of the ensemble, and of those that it has replaced.
                    type: array
                    items: {type: string}
                  lineage: {type: string, description: 'The value of `/aviary/lineage`, with the zxids that restores have discarded.'}
                  generation: {type: integer, description: The number in the subject of each member's certificate.}
                  settings:
                    description: The settings that all members share.
                    type: object
                    additionalProperties: {type: string}
                  caKey: {type: string, description: The key of the CA as PEM. A dry run and the response to a declared node lack it.}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/watchers:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [events]
      operationId: listWatchers
      summary: The clients that wait on this node, and for what; for administrators.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: Held requests and open streams.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [watchers]
                properties:
                  watchers:
                    type: array
                    items: {$ref: '#/components/schemas/Watcher'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/recovery:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [recovery]
      operationId: getRecovery
      summary: The recovery state of this node; for administrators. Works without a quorum.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The state, and the digest of the report if an administrator has to decide.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RecoveryStatus'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/recovery/report:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/ifNoneMatch'
      - $ref: '#/components/parameters/ifMatchRead'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [recovery]
      operationId: getRecoveryReport
      summary: What a held node would lose if it replaced its data with the quorum's state.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The report.
          headers:
            ETag:
              description: |
                The digest of the whole report. Send it in `If-Match` to `/v1/recovery/flag`.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RecoveryReport'}
        '304': {description: The report still has the `ETag` in `If-None-Match`.}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/recovery/tree:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [recovery]
      operationId: exportHeldTree
      summary: What a held node has written on its own, as an export.
      description: |
        It has the znodes that were written since the last transaction that the quorum has too, with
        their ancestors and without ephemerals. Writes at the end of the log count even if their
        commit is not recorded.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: One line for each znode.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/TreeLine'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/recovery/flag:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    put:
      tags: [recovery]
      operationId: raiseRecoveryFlag
      summary: >-
        Let a held node replace its data with the quorum's state. Its current data are moved to the
        folder `aviary-detached`. The permission is valid once, for the report whose `ETag` is in
        `If-Match`.
      security: [{}, {admin: []}]
      parameters:
        - name: If-Match
          in: header
          required: true
          description: The `ETag` of the report.
          schema: {type: string}
      requestBody:
        content:
          application/json:
            example: {reason: The node has only test data.}
            schema:
              type: object
              additionalProperties: false
              properties:
                reason: {type: string, description: Is written to `recovery.audit`.}
      responses:
        '202':
          description: The node restarts and replaces its data with the quorum's state.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RecoveryOrder'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '428': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/sessions:
    get:
      tags: [sessions]
      operationId: listSessions
      summary: All sessions; for administrators.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The sessions, including those of the nodes themselves.
          content:
            application/json:
              schema:
                type: object
                required: [sessions]
                properties:
                  sessions:
                    type: array
                    items: {$ref: '#/components/schemas/Session'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [sessions]
      operationId: openSession
      summary: Open a session.
      description: |
        A session ends if it is not renewed for `timeoutMs`. Its ephemerals, locks and candidacies end
        with it, and no node may be able to tell you. So note when you sent the last `keepalive` that
        got 200, or else this request. A holder or leader must have stopped its work `timeoutMs` after
        that, so begin to stop about a third earlier. Stop at once after 410 `session-expired`.

        After a restore, the answer is 503 `just-restored` for `maxSessionTimeout`.
      parameters:
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      requestBody:
        content:
          application/json:
            example: {timeout: 30s}
            schema:
              type: object
              additionalProperties: false
              properties:
                timeout:
                  description: >-
                    The node changes a value outside the configured range (`minSessionTimeout` to
                    `http.session.max`, by default 4 s to 1 h) to the nearest allowed one. The
                    default is `maxSessionTimeout` (40 s). That is also the longest timeout while
                    the ensemble has 100,000 sessions or more.
                  $ref: '#/components/schemas/Lifetime'
      responses:
        '201':
          description: The session, with the timeout that was granted.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Location: {$ref: '#/components/headers/location'}
          content:
            application/json:
              schema:
                type: object
                required: [id, token, timeoutMs]
                properties:
                  id: {$ref: '#/components/schemas/SessionID'}
                  token:
                    type: string
                    description: The session's secret. Send it in the header `Aviary-Session`, to any node.
                  timeoutMs: {type: integer, format: int32}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/sessions/{id}:
    parameters:
      - $ref: '#/components/parameters/sessionID'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/ownSession'
    get:
      tags: [sessions]
      operationId: readSession
      summary: A session and its ephemerals; for its owner and administrators.
      description: Only a `keepalive` proves that the session will last for its timeout.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
      responses:
        '200':
          description: The session.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [sessions]
      operationId: closeSession
      summary: Close a session, and delete its ephemerals in the same transaction.
      responses:
        '204':
          description: The session is closed.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/sessions/{id}/keepalive:
    parameters:
      - $ref: '#/components/parameters/sessionID'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/ownSession'
    post:
      tags: [sessions]
      operationId: keepSessionAlive
      summary: Renew a session. The leader confirms it.
      responses:
        '200':
          description: The session is alive.
          content:
            application/json:
              schema:
                type: object
                required: [id, timeoutMs]
                properties:
                  id: {$ref: '#/components/schemas/SessionID'}
                  timeoutMs: {type: integer, format: int32}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/locks/{path}:
    get:
      tags: [recipes]
      operationId: readLock
      summary: The holders of a lock, and its queue.
      description: |
        If the session in `Aviary-Session` is among the `holders`, the node confirms that with a
        quorum first, even for a local read.

        With a wait and `If-None-Match`, the request waits until the tag changes. The response is
        404 with `ETag: "0"` until a client has requested the lock for the first time.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/lockPath'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The holders, and the queue in its order; the first 10,000 entries.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Lock'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [recipes]
      operationId: acquireLock
      summary: Take a lock, or a place in its queue.
      description: |
        The lock is for the session in `Aviary-Session`, and is released when that session ends. If
        the session gets the lock at once or within the wait, the response is 201. Otherwise the
        answer is 202, and the session keeps its entry in the queue. To continue waiting, read the
        entry with a wait. The same request may also be sent again, to any node, but is a write.
        If a client disconnects before it gets its first response, the node deletes the entry. After
        a response 201 or 202, the entry stays, even if the client
        disconnects during a later request. So a client that no longer wants the lock must delete
        its entry. If the entry is deleted while a request waits, the response to this request is 404
        `no-node`.

        The lock's znode shows in documents and templates, and its entries can show in
        `/v1/targets`. Give a lock a path of its own, such as `/app/jobs/nightly` beside `/app/config`.
      parameters:
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/lockPath'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/contenderSession'
        - $ref: '#/components/parameters/message'
      requestBody:
        content:
          application/json:
            example: {value: host-a}
            schema:
              type: object
              additionalProperties: false
              properties:
                mode: {$ref: '#/components/schemas/LockMode', default: exclusive}
                queue:
                  description: >-
                    If `false` and the session cannot get the lock at once, the response is 409
                    `held`, and the session does not enter the queue.
                  type: boolean
                  default: true
                names: {$ref: '#/components/schemas/EntryNames'}
                value:
                  description: |
                    Shown to clients that read the queue, and in kazoo's `contenders()`. At most 64
                    KiB. If it is missing, the entry keeps the value of an earlier request.
                  type: string
      responses:
        '201':
          description: The session holds the lock.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Location: {$ref: '#/components/headers/entryLocation'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Entry'}
        '202':
          description: Others hold the lock, or are ahead in the queue.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Location: {$ref: '#/components/headers/entryLocation'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueuedEntry'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/locks/{path}/{token}:
    get:
      tags: [recipes]
      operationId: readLockEntry
      summary: An entry, and its position in the queue.
      description: |
        Without a `position`, the entry holds the lock. A node confirms this with a quorum before it
        says so, also at the end of a wait. If it cannot, the response is 503.

        With a wait, an entry that has a `position` is answered when the entry before it is gone.
        Unlike a repeated `POST`, this writes nothing. But after a `POST` that got no response, 504
        or a proxy's error, only another `POST` confirms that the entry holds the lock.
      parameters:
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/lockPath'
        - $ref: '#/components/parameters/entryToken'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
        - $ref: '#/components/parameters/entryConsistency'
        - $ref: '#/components/parameters/maxStale'
      responses:
        '200':
          description: The entry. Without a `position`, it holds the lock.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Entry'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [recipes]
      operationId: releaseLock
      summary: Release a lock, or leave its queue.
      description: Only for the session of the entry, and for administrators.
      parameters:
        - $ref: '#/components/parameters/lockPath'
        - $ref: '#/components/parameters/entryToken'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/ownSession'
        - $ref: '#/components/parameters/message'
      responses:
        '204':
          description: The entry was deleted.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '405': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/elections/{path}:
    get:
      tags: [recipes]
      operationId: readElection
      summary: The leader of an election, and the candidates.
      description: |
        If the session in `Aviary-Session` is the `leader`, the node confirms that with a quorum
        first, even for a local read.

        With a wait and `If-None-Match`, the request waits until the tag changes. The response is
        404 until the election has had its first candidate.
      parameters:
        - $ref: '#/components/parameters/consistency'
        - $ref: '#/components/parameters/maxStale'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/electionPath'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The leader, and the candidates in their order.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Aviary-Age-Ms: {$ref: '#/components/headers/age'}
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Election'}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [recipes]
      operationId: stand
      summary: Become a candidate in an election.
      description: |
        The candidate is the session in `Aviary-Session`. It is removed when that session ends. If
        it is elected at once or within the wait, the response is 201. Otherwise the response is 202,
        and it remains a candidate. To continue waiting, read the entry with a wait. The same
        request may also be sent again, to any node, but is a write.
        If a client disconnects before it gets its first response, it is no longer a candidate. After
        a response 201 or 202 it remains a candidate, even if it disconnects during a later request.
        So a client that no longer wants to be a candidate must delete its entry. If the entry is
        deleted while a request waits, the response to this request is 404 `no-node`.

        The election's znode shows in documents and templates, and its entries can show in
        `/v1/targets`. Give an election a path of its own, such as `/app/leader` beside `/app/config`.
      parameters:
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/electionPath'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/contenderSession'
        - $ref: '#/components/parameters/message'
      requestBody:
        content:
          application/json:
            example: {value: '10.0.0.7:8080'}
            schema:
              type: object
              additionalProperties: false
              properties:
                names: {$ref: '#/components/schemas/EntryNames'}
                value:
                  description: >-
                    Shown to other clients, for example the candidate's address. At most 64 KiB.
                    If it is missing, the entry keeps the value of an earlier request.
                  type: string
      responses:
        '201':
          description: The session is the leader.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Location: {$ref: '#/components/headers/entryLocation'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Entry'}
        '202':
          description: Another session is the leader.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Location: {$ref: '#/components/headers/entryLocation'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueuedEntry'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/elections/{path}/{token}:
    get:
      tags: [recipes]
      operationId: readCandidacy
      summary: An entry, and its position in the queue.
      description: |
        Without a `position`, the entry leads. A node confirms this with a quorum before it
        says so, also at the end of a wait. If it cannot, the response is 503.

        With a wait, an entry that has a `position` is answered when the entry before it is gone.
        Unlike a repeated `POST`, this writes nothing. But after a `POST` that got no response, 504
        or a proxy's error, only another `POST` confirms that the entry leads.
      parameters:
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/minZxid'
        - $ref: '#/components/parameters/electionPath'
        - $ref: '#/components/parameters/entryToken'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
        - $ref: '#/components/parameters/entryConsistency'
        - $ref: '#/components/parameters/maxStale'
      responses:
        '200':
          description: The entry. Without a `position`, it leads.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Entry'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [recipes]
      operationId: resign
      summary: Resign as leader, or withdraw as a candidate.
      description: Only for the session of the entry, and for administrators.
      parameters:
        - $ref: '#/components/parameters/electionPath'
        - $ref: '#/components/parameters/entryToken'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/ownSession'
        - $ref: '#/components/parameters/message'
      responses:
        '204':
          description: The entry was deleted.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '405': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/cluster:
    get:
      tags: [cluster]
      operationId: readCluster
      summary: The ensemble as this node sees it. Works without a quorum.
      description: |
        The `ETag` changes with `condition`, and stays the same if only zxids, lags or times change. With a wait and
        `If-None-Match`, the request waits until the tag changes. With `Accept:
        text/event-stream`, the response is a stream of messages. Each message `cluster` contains the
        whole object. The node sends it at once, then whenever the tag changes, and at least once a
        second. `bye` means that the node is stopping.
      parameters:
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/preferWait'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The ensemble.
          headers:
            ETag: {$ref: '#/components/headers/etag'}
            Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
            text/event-stream:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/snapshots:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [backup]
      operationId: listSnapshots
      summary: The snapshots in this node's data directory; for administrators.
      description: |
        Only snapshots with correct checksums are listed. Each file is read completely when it is
        listed for the first time. So the first list can take a while if the snapshots are large.
      security: [{}, {admin: []}]
      responses:
        '200':
          description: The snapshots, newest first.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
          content:
            application/json:
              schema:
                type: object
                required: [snapshots]
                properties:
                  snapshots:
                    type: array
                    items: {$ref: '#/components/schemas/Snapshot'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      tags: [backup]
      operationId: takeSnapshot
      summary: Take a snapshot of the current state, while writes continue; for administrators.
      description: |
        The snapshot contains everything that this node has applied and has on its own disk. Only
        one snapshot is written at a time. While one is being written, the response is 409
        `snapshot-running`, even if the node itself has started it.
      security: [{}, {admin: []}]
      responses:
        '201':
          description: The snapshot is on the disk.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            Location: {$ref: '#/components/headers/location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Snapshot'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/Problem'}

  /v1/snapshots/{zxid}:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - name: zxid
        in: path
        required: true
        schema: {$ref: '#/components/schemas/Zxid'}
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [backup]
      operationId: downloadSnapshot
      summary: A snapshot file, in ZooKeeper's format; for administrators.
      description: |
        A download continues to its end even if the file is purged meanwhile. If a download breaks
        off, it is shorter than `Content-Length`.
      security: [{}, {admin: []}]
      parameters:
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
      responses:
        '200':
          description: The snapshot.
          headers:
            Aviary-Zxid: {$ref: '#/components/headers/zxid'}
            ETag: {$ref: '#/components/headers/etag'}
            Content-Length: {schema: {type: string, pattern: '^[0-9]+$'}}
            Repr-Digest:
              description: The SHA-256 of the file, as in RFC 9530.
              schema: {type: string, pattern: '^sha-256=:[A-Za-z0-9+/]{43}=:$'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/node:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
    get:
      tags: [cluster]
      operationId: readNode
      summary: The state of this node.
      responses:
        '200':
          description: The node's role, queues, disk and versions.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Node'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}

  /livez:
    get:
      tags: [cluster]
      operationId: live
      summary: Whether the process serves HTTP, even during an election.
      parameters:
        - $ref: '#/components/parameters/verbose'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
      responses:
        '200':
          description: The process serves HTTP.
          content:
            text/plain:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}

  /readyz:
    get:
      tags: [cluster]
      operationId: ready
      summary: Whether the node is synchronized with a leader, and keeps up with it.
      description: |
        The problem is `electing` without a leader. It is `node-behind` if the node has lacked a
        committed write for 3 s, while a quorum of other members goes on without it.
      parameters:
        - $ref: '#/components/parameters/verbose'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
      responses:
        '200':
          description: The node is ready.
          content:
            text/plain:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503':
          description: The node is not ready. With `verbose`, the response is lines of text.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
            text/plain:
              schema: {type: string}

  /metrics:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
    get:
      tags: [cluster]
      operationId: readMetrics
      summary: Metrics in Prometheus' text format.
      responses:
        '200':
          description: The metrics.
          content:
            text/plain:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}

  /commands/{name}:
    get:
      tags: [cluster]
      operationId: runCommand
      summary: A reading command of ZooKeeper's AdminServer, for existing monitoring.
      description: |
        As in ZooKeeper, the status is 200 even for an unknown command, or if the node does not
        serve. `error` then has the reason. docs/appendices/zookeeper.md lists the commands.
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          example: mntr
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The keys of the command.
          content:
            application/json:
              schema:
                type: object
                required: [command, error]
                additionalProperties: true
                properties:
                  command: {type: string}
                  error: {type: [string, 'null']}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /:
    parameters:
      - $ref: '#/components/parameters/ifNoneMatch'
      - $ref: '#/components/parameters/ifMatchRead'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: readDashboard
      summary: The dashboard. Needs no role, because the page itself contains no data.
      responses:
        '200':
          description: The page.
          content:
            text/html:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /dashboard/{name}:
    get:
      tags: [cluster]
      operationId: readDashboardFile
      summary: A file of the dashboard. Needs no role.
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          example: style.css
        - $ref: '#/components/parameters/ifNoneMatch'
        - $ref: '#/components/parameters/ifMatchRead'
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The file.
          content:
            text/plain:
              schema: {type: string}
            text/css:
              schema: {type: string}
            text/html:
              schema: {type: string}
            text/javascript:
              schema: {type: string}
            image/svg+xml:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /client.js:
    parameters:
      - $ref: '#/components/parameters/ifNoneMatch'
      - $ref: '#/components/parameters/ifMatchRead'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: readClient
      summary: The client for JavaScript. Needs no role, and pages of every origin may load it.
      responses:
        '200':
          description: The module.
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /client/{name}:
    parameters:
      - $ref: '#/components/parameters/ifNoneMatch'
      - $ref: '#/components/parameters/ifMatchRead'
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: readClientModule
      summary: A module that the client imports. Needs no role.
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          example: sender.js
      responses:
        '200':
          description: The module.
          content:
            text/javascript:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/openapi.json:
    parameters:
      - $ref: '#/components/parameters/requestID'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/requestTimeout'
      - $ref: '#/components/parameters/session'
    get:
      tags: [cluster]
      operationId: readOpenAPI
      summary: This document.
      responses:
        '200':
          description: OpenAPI 3.1 as JSON.
          content:
            application/json:
              schema: {type: object}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/problems/{code}:
    get:
      tags: [cluster]
      operationId: explainProblem
      summary: Explain the code of a problem.
      parameters:
        - name: code
          in: path
          required: true
          schema: {type: string}
          example: no-node
        - $ref: '#/components/parameters/requestID'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/requestTimeout'
        - $ref: '#/components/parameters/session'
      responses:
        '200':
          description: The explanation, in a few sentences.
          content:
            text/plain:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Busy'}
        '503': {$ref: '#/components/responses/Unavailable'}

components:
  securitySchemes:
    digest:
      type: http
      scheme: basic
      description: |
        A user and a password. The client gets the permissions that ACLs give to this user with the
        scheme `digest`.
    admin:
      type: http
      scheme: bearer
      description: |
        A token with the role `read`, `write`, `owner` or `admin`. Reads need `read`, writes and
        sessions need `write`.
        An administrator is also ZooKeeper's `super`. On a node that listens only on
        loopback and has no settings for access, the node's own Unix user is an
        administrator without a token.
        Beside a token, the header `Aviary-Auth: digest user:password` adds a password.

        A client certificate can replace the token. It has the role that the file `http.tokens`
        gives to its subject. For ACLs, the subject is an identity with the scheme `x509`.
    # There is no scheme of the type `mutualTLS`, because openapi-generator reports it as an error.

  parameters:
    path:
      name: path
      in: path
      required: true
      description: |
        The znode's path without its first slash. It may contain slashes, and is empty for the root. Only a read may have a slash at its end.
        It is percent-decoded once, and `%2F` works like a slash. A `+` is a plus sign.
      schema: {type: string}
      example: example
    lockPath:
      name: path
      in: path
      required: true
      description: The path of the lock's znode, without its first slash.
      schema: {type: string}
      example: app/jobs/nightly
    electionPath:
      name: path
      in: path
      required: true
      description: The path of the election's znode, without its first slash.
      schema: {type: string}
      example: app/leader
    sessionID:
      name: id
      in: path
      required: true
      schema: {$ref: '#/components/schemas/SessionID'}
    requestID:
      name: Request-Id
      in: header
      description: Is returned in the response.
      schema: {type: string, maxLength: 128}
    session:
      name: Aviary-Session
      in: header
      description: |
        A session's secret. A request renews the session; a waiting request does so as long as the
        client's machine responds. Writes belong to this session. If writes of one session are sent
        through several nodes at the same time, some may be refused with `session-moved`. They were
        not applied, and can be sent again.
      schema: {type: string}
    contenderSession:
      name: Aviary-Session
      in: header
      required: true
      description: The secret of the session that gets the entry. The request renews this session.
      schema: {type: string}
    ownSession:
      name: Aviary-Session
      in: header
      description: The secret of this session, or of this entry's session. Only administrators may leave it out.
      schema: {type: string}
      x-required-below-role: admin
    at:
      name: at
      in: query
      description: |
        An earlier moment: a zxid, a time or an age. A time means the state just before
        the first transaction with a later time. If a wrong clock leaves several states, the response
        is `ambiguous-time`. If the node knows no later transaction, it first
        synchronizes with the leader. If a zxid does not exist yet, the request waits for it. Cannot
        be combined with a wait. Not possible for znodes and children at or below `/zookeeper`,
        where servers write without transactions.
      schema: {$ref: '#/components/schemas/Point'}
    minZxid:
      name: Aviary-Min-Zxid
      in: header
      description: >-
        The response is not older than this transaction. If necessary, the request waits for it.
      schema: {$ref: '#/components/schemas/Zxid'}
    consistency:
      name: consistency
      in: query
      description: |
        `linearizable`: a state that contains every write that any node acknowledged before the
        request. That is the default, unless the request has `maxStale` or `at`. `local`: the
        committed state of this node, however old, even without a leader.
      # No default: some generated clients send a default, which would override `maxStale`.
      schema: {enum: [local, linearizable]}
    membersConsistency:
      name: consistency
      in: query
      description: |
        `local`: the list that this node has, even without a leader. `linearizable`: the current one.
      schema: {enum: [local, linearizable], default: local}
    entryConsistency:
      name: consistency
      in: query
      description: |
        Leave it out, unless you confirm the response in another way. With `local`, the node confirms
        nothing, so the response does not prove that it is the entry's turn.
      schema: {enum: [local, linearizable]}
    maxStale:
      name: maxStale
      in: query
      description: |
        Accepts an old state: the response has every write that was acknowledged longer ago than this. If the node cannot
        make sure of that within a second, the response is 503 `too-stale`. With a wait, this is
        checked when the wait begins.
      schema: {$ref: '#/components/schemas/Duration'}
    timeout:
      name: timeout
      in: query
      description: |
        For how long the request may wait for other members, at most `http.request.timeout`. A wait
        for a change does not count. After this time, the response is 503, or 504 for a write that
        was sent to the leader.
      schema: {$ref: '#/components/schemas/Duration'}
    requestTimeout:
      name: Request-Timeout
      in: header
      description: Like `timeout`, which is used if a request has both.
      schema: {$ref: '#/components/schemas/Duration'}
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        A new random text for each write. The write is then applied at most once, however often it
        is sent, and to whichever nodes. A copy of an applied write gets the first response, with
        `Idempotency-Replayed: true`. A refused write leaves the key unused. Another request with a
        used key gets 422 `key-reused`. A key is kept for at least ten minutes.
        If a member has a shorter `idempotency.retention`, each response states the shortest one in
        `Aviary-Key-Retention-Ms`. Stop repeating a write after half of the retention.
        A success can offer the key for another write, in `Aviary-Key-Next`; you can ignore that.
      schema: {$ref: '#/components/schemas/IdempotencyKey'}
    message:
      name: Aviary-Message
      in: header
      description: |
        Why the client writes, for the history. UTF-8, which may be percent-encoded. The first line is
        stored, in at most 256 bytes. Beside a ZooKeeper member, the write succeeds without the message,
        and the response says so in the header `Aviary-Warning`.
      schema: {type: string}
    purpose:
      name: Aviary-Purpose
      in: header
      description: >-
        `edit` says that a person writes, even with a condition or a fence. No deployment then takes
        the write back unseen.
      schema: {enum: [edit]}
    documentPurpose:
      name: Aviary-Purpose
      in: header
      description: >-
        `deploy` makes the write a deployment. It gets 409 `in-use` if it would take back a change by
        hand or the state of a program, unless `If-Match` has the document's tag or a dry run's `plan`.
        `edit` says that a person writes, even with a condition or a fence.
      schema: {enum: [deploy, edit]}
    ifNoneMatch:
      name: If-None-Match
      in: header
      description: If the tag is current, the response is 304.
      schema: {type: string}
    ifMatchRead:
      name: If-Match
      in: header
      description: If the tag is not current, the response is 412.
      schema: {type: string}
    ifMatch:
      name: If-Match
      in: header
      description: |
        `*`: the znode must exist. Tags: one of them must be current. A write or a delete of a znode
        compares only the mzxid in the tag. So this condition protects the data, and does not notice
        changes of the ACL or the children. To protect an ACL, send the tag of the ACL
        (`GET /v1/acl/{path}`) when you replace it. A tag still counts if a compressing proxy has
        made it weak, or has added a suffix such as `-gzip`.
      schema: {type: string}
    forceRemoval:
      name: force
      in: query
      description: >-
        Remove a running member even if it has the only copy of some history. Otherwise that gets
        409 `only-copy`.
      schema: {$ref: '#/components/schemas/Flag'}
    ifMembers:
      name: If-Match
      in: header
      description: The `ETag` of the members. If they have changed since then, the response is 412.
      schema: {type: string}
    createOnly:
      name: If-None-Match
      in: header
      description: '`*`: the znode must not exist yet.'
      schema: {type: string, enum: ['*']}
    version:
      name: version
      in: query
      description: The version that the znode must have; -1 for any. Cannot be combined with tags.
      schema: {type: integer, format: int32}
    retype:
      name: retype
      in: query
      description: >-
        Gives a key of a document the type that the text spells. Otherwise the key keeps its type, and
        a text that does not fit gets 409 `would-retype`.
      schema: {$ref: '#/components/schemas/Flag'}
    raw:
      name: raw
      in: query
      description: >-
        A read returns only the value, as bytes; a document's note is empty there. With `json` or `text`, it has the media type
        `application/json` or `text/plain`. A write ignores it, so that one URL can read and write.
      schema:
        anyOf: [{$ref: '#/components/schemas/Flag'}, {enum: [json, text]}]
    encoding:
      name: encoding
      in: query
      description: Returns the value as base64, even if it is text.
      schema: {type: string, enum: [base64]}
    parents:
      name: parents
      in: query
      description: Creates missing parents in the same transaction.
      schema: {$ref: '#/components/schemas/Flag'}
    mode:
      name: mode
      in: query
      description: The mode of the new znode. `ephemeral` requires `Aviary-Session`.
      schema: {$ref: '#/components/schemas/Mode'}
    ttl:
      name: ttl
      in: query
      description: The TTL of the new znode. Implies the mode `persistent-with-ttl`.
      schema: {$ref: '#/components/schemas/Lifetime'}
    wait:
      name: wait
      in: query
      description: |
        How long the request may wait, at most `http.wait.max`. If this parameter is set, the
        wait in `Prefer` is ignored.
      schema: {$ref: '#/components/schemas/Duration'}
    preferWait:
      name: Prefer
      in: header
      description: >-
        `wait=30`: how long the request may wait (RFC 7240). Durations such as `500ms` work too.
      schema: {type: string, examples: [wait=30]}
    until:
      name: until
      in: query
      description: 'With a wait: what to wait for, instead of a changed tag.'
      schema: {enum: [exists, deleted]}
    fence:
      name: Aviary-Fence
      in: header
      description: |
        A fence, `<lock path, percent-encoded>;<entry's name>`. If this entry does not hold the lock,
        the response is 412 `fence-lost`. The transaction of the write also checks that the entry's
        znode still exists.
      schema: {type: string, pattern: '^/[^;]*;.+$'}
      examples:
        lock: {value: '/app/jobs/nightly;11a4d23a4da1d3d2b8407ae7f8505623__lock__0000000000'}
    entryToken:
      name: token
      in: path
      required: true
      description: The entry's name, which is the member `token` of the response that created it.
      schema: {$ref: '#/components/schemas/EntryToken'}
    verbose:
      name: verbose
      in: query
      description: Returns one line for each check.
      schema: {$ref: '#/components/schemas/Flag'}

  headers:
    zxid:
      description: The zxid of the state that was read, or of the transaction that was made.
      schema: {$ref: '#/components/schemas/Zxid'}
    age:
      description: |
        The state has every write that was acknowledged more than this many milliseconds ago.
        Missing if the node does not know such a time.
      schema: {type: integer, format: int64}
    replayed:
      description: Present if the write was applied earlier, with the same `Idempotency-Key`.
      schema: {type: string, enum: ['true']}
    keyNext:
      description: |
        The number with which the write's `Idempotency-Key` can be used again, as a slot. Aviary's
        libraries do that; other clients can ignore it.
      schema: {type: integer}
    etag:
      description: |
        For a znode as bytes, `"<mzxid>"`; as JSON, `"<mzxid>.<pzxid>.<aversion>"`. For children,
        `"c<pzxid>.<mzxid>.<aversion>"`. For an ACL, `"a<czxid>.<aversion>"`. For a lock or
        election, `"l<pzxid>.<hash of the values>"`. In an ensemble that 0.9 or later has created, these
        end with `@` and its name, which a condition may leave out. The tag of the cluster is weak.
      schema: {type: string}
    location:
      description: An absolute path, already percent-encoded.
      schema: {type: string}
    entryLocation:
      description: The address of the entry. `DELETE` on it removes the entry.
      schema: {type: string}
    preferenceApplied:
      description: '`wait=<seconds>`: the wait that was granted.'
      schema: {type: string, pattern: '^wait=[0-9]+([.][0-9]{3})?$'}
    condition:
      description: |
        `version` if a ZooKeeper server is the leader. It cannot compare tags, so it has compared
        the version of the znode.
      schema: {type: string, enum: [version]}

  requestBodies:
    Value:
      description: |
        The value in an `Envelope`, or the value itself without any encoding. Every content type
        other than the envelope's works like `application/octet-stream`. A missing body is the
        empty value.
      content:
        # The envelope comes first. openapi-generator takes the schema of the first type, but its
        # clients send the name of the JSON type.
        application/vnd.aviary.znode+json:
          schema: {$ref: '#/components/schemas/Envelope'}
          example: {text: blue}
        application/octet-stream:
          schema: {type: string, format: binary}
          example: blue

  responses:
    HistoryGone:
      description: |
        `history-gone`: no node's history reaches back that far. `oldest` says where this node's
        history begins. `cursor-diverged`: the cursor belongs to another ensemble, or to a discarded
        part of the history. `forgotten`: an administrator has withdrawn a value that this needs.
        `session-expired`: the session has ended.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/HistoryProblem'}
    Written:
      description: The value or ACL was replaced.
      headers:
        Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        ETag: {$ref: '#/components/headers/etag'}
        Aviary-Condition: {$ref: '#/components/headers/condition'}
        Idempotency-Replayed: {$ref: '#/components/headers/replayed'}
        Aviary-Key-Next: {$ref: '#/components/headers/keyNext'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Written'}
    Created:
      description: The znode was created.
      headers:
        Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        ETag: {$ref: '#/components/headers/etag'}
        Location: {$ref: '#/components/headers/location'}
        Idempotency-Replayed: {$ref: '#/components/headers/replayed'}
        Aviary-Key-Next: {$ref: '#/components/headers/keyNext'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Written'}
    AnswerGone:
      description: |
        The write was applied earlier, with the same `Idempotency-Key`. No member's history has it
        any more, so only its zxid is known.
      headers:
        Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        Idempotency-Replayed: {$ref: '#/components/headers/replayed'}
        Aviary-Key-Next: {$ref: '#/components/headers/keyNext'}
    Quota:
      description: The quota.
      headers:
        Aviary-Zxid: {$ref: '#/components/headers/zxid'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Quota'}
    Members:
      description: The members.
      headers:
        Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        ETag: {$ref: '#/components/headers/etag'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Members'}
    NotModified:
      description: 'The tag is current. After a wait: it has not changed.'
      headers:
        Aviary-Zxid: {$ref: '#/components/headers/zxid'}
        ETag: {$ref: '#/components/headers/etag'}
        Preference-Applied: {$ref: '#/components/headers/preferenceApplied'}
    Problem:
      description: The request was refused. `code` gives the reason.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    PreconditionFailed:
      description: |
        A condition of the request does not hold. If the reason is the lock in `Aviary-Fence`, the
        code is `fence-lost`, and there is no tag or stat.
      headers:
        ETag: {$ref: '#/components/headers/etag'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/ConditionProblem'}
    TransactionProblem:
      description: Nothing was applied. The status is that of the operation that failed.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/TransactionProblem'}
    Busy:
      description: >-
        `throttled`: the client has sent too many requests or wrong credentials. `busy`: there are
        too many connections, too many requests are waiting already (`http.waits.max`), or other requests that take long,
        such as reads of earlier states, have delayed this request for too long. `too-many-keys`: the
        idempotency keys of recent writes have used their share of the memory. Nothing was applied.
      headers:
        Retry-After: {schema: {type: integer}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Unavailable:
      description: Nothing was applied. The ensemble cannot serve the request now.
      headers:
        Retry-After: {schema: {type: integer}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}

  schemas:
    Point:
      description: >-
        A zxid, a time such as `2026-01-31T12:00:00Z`, seconds or milliseconds since 1970, or an age
        such as `10m`.
      type: string
      pattern: '^[0-9a-fA-F][0-9A-Za-z:.,+ -]*$'
    Document:
      type: object
      additionalProperties: true
      description: |
        Each member is a child: an object if it has children, and otherwise its text. The znode's own
        value is the member `.`. Bytes that are not UTF-8 are `{"/base64":"…"}`. Numbers, booleans
        and arrays are stored as their JSON text.
    DocumentValue:
      description: Text, or an object with the member `/base64`.
      oneOf:
        - {type: string}
        - {type: object, additionalProperties: {type: string}}
    Edit:
      type: object
      required: [zxid, results]
      properties:
        zxid:
          description: >-
            The write's own transaction, which is empty if nothing differs. In a dry run, the last
            transaction of the state that was compared.
          allOf: [{$ref: '#/components/schemas/Zxid'}]
        sourceZxid:
          description: >-
            For a copy or a move, the state that was copied: read the source with `at` to see it. Missing
            in the response to a repeated request.
          allOf: [{$ref: '#/components/schemas/Zxid'}]
        plan:
          description: >-
            In the dry run of a document, a tag for `If-Match`. It stays valid while only other keys
            change.
          type: string
        results:
          description: Empty if nothing differs.
          type: array
          items: {$ref: '#/components/schemas/EditResult'}
        kept:
          description: In a dry run, the ephemerals and protected parts that stay although the document lacks them.
          type: array
          items: {$ref: '#/components/schemas/Path'}
        inUse:
          description: >-
            In the dry run of a document, up to 100 keys whose last writes it would take back. Missing if
            there are none.
          type: array
          items: {$ref: '#/components/schemas/KeyInUse'}
        adopts:
          description: >-
            In the dry run of a deployment, how many equal znodes it would write again, because a hand
            has written them last. Missing if there are none.
          type: integer
        keptProtected:
          description: The protected parts among them. Missing if there are none.
          type: array
          items: {$ref: '#/components/schemas/Path'}
        skipped:
          description: >-
            The ephemerals that an undo does not bring back, or a copy leaves out. Missing if there are none, and in
            the response to a repeated request.
          type: array
          items: {$ref: '#/components/schemas/Path'}
    EditResult:
      type: object
      description: Only a dry run has `old` and `new`.
      required: [op, path]
      properties:
        op: {enum: [create, set, delete, acl]}
        path: {$ref: '#/components/schemas/Path'}
        old: {$ref: '#/components/schemas/DocumentValue'}
        new: {$ref: '#/components/schemas/DocumentValue'}
        label:
          description: In a dry run, the path with the real names of escaped keys, such as `/app/"a/b"`.
          type: string
        types:
          description: In a dry run, the old and the new type of a key, if they differ.
          type: array
          items: {type: string}
        notes:
          description: >-
            In a dry run, the children whose entry in this folder's note changes. An entry has the words
            `escaped`, and `string`, `null` or `object`. `old` and `new` above leave the note out.
          type: array
          items:
            type: object
            required: [path, old, new]
            properties:
              path: {$ref: '#/components/schemas/Path'}
              old: {type: string}
              new: {type: string}
        endsProtection:
          description: Present if this deletes the top of a protection, so that a new znode there would not be protected.
          type: boolean
        protected:
          description: In a dry run, true for a znode that not everyone may read.
          type: boolean
    Matches:
      type: object
      required: [path, paths, next, hidden]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        paths:
          type: array
          items: {$ref: '#/components/schemas/Path'}
        keys:
          description: >-
            For each path, the real name of an escaped key, such as `a/b`, or else null. A search finds
            both names. Missing if no match is escaped.
          type: array
          items: {type: [string, 'null']}
        next:
          description: Null if this is the last page.
          type: [string, 'null']
        hidden:
          description: How many znodes have children, or a searched value, that an ACL hides from the client.
          type: integer
    Sizes:
      type: object
      required: [path, znodes, bytes, hidden, children]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        znodes: {type: integer, description: The top counts too.}
        bytes: {type: integer, format: int64, description: The size of all values.}
        hidden:
          description: How many znodes have children that an ACL hides from the client.
          type: integer
        children:
          description: >-
            The subtrees of the children, the largest first. If `limit` cuts the list, it has those with
            the greatest share of either the bytes or the znodes.
          type: array
          items:
            type: object
            required: [name, znodes, bytes]
            properties:
              name: {type: string}
              znodes: {type: integer}
              bytes: {type: integer, format: int64}
        otherChildren: {type: integer, description: 'How many children `limit` leaves out. Without any, this and the next two are absent.'}
        otherZnodes: {type: integer, description: The znodes in their subtrees.}
        otherBytes: {type: integer, format: int64, description: The size of their values.}
    TargetGroup:
      type: object
      required: [targets, labels]
      properties:
        targets: {type: array, items: {type: string}}
        labels:
          description: >-
            `__meta_aviary_path`, `__meta_aviary_name`, `__meta_aviary_service` (the parent's name),
            `__meta_aviary_label_*`, and for a URL `__scheme__`.
          type: object
          additionalProperties: {type: string}
    HistoryLine:
      type: object
      required: [zxid, time, session, operation, type, path, version]
      properties:
        zxid: {$ref: '#/components/schemas/Zxid'}
        time:
          description: The leader's clock. Later transactions may have earlier times.
          type: integer
          format: int64
        session:
          description: >-
            The session that made the transaction. For a write over HTTP, this is the session in
            `Aviary-Session`. Without this header, it is the node's own session.
          oneOf: [{$ref: '#/components/schemas/SessionID'}, {type: 'null'}]
        author:
          description: >-
            The name of the token, certificate or SASL user. Null for anonymous clients, and perhaps
            beside older or Java members.
          type: [string, 'null']
        message: {type: string, description: 'The `Aviary-Message` of the write, unless `forget` has hidden it.'}
        by:
          description: The kind of writer. Missing if the history does not know it.
          enum: [deployment, hand, program]
        operation:
          description: ZooKeeper's name for this kind of transaction.
          type: string
          examples: [create, setData, multi, closeSession]
        type:
          description: What the transaction did to this znode.
          enum: [created, changed, deleted, acl]
        path: {$ref: '#/components/schemas/Path'}
        version:
          description: The data version after the change; for a deletion, the version before it.
          type: integer
          format: int32
    Difference:
      type: object
      required: [path, zxid, fits, bytes, counts, truncated, create, change, delete, kept, acl]
      properties:
        to:
          description: 'For a rollback: the moment to restore, as a zxid.'
          allOf: [{$ref: '#/components/schemas/Zxid'}]
        path: {$ref: '#/components/schemas/Path'}
        zxid:
          description: The last transaction in the current state that was compared.
          allOf: [{$ref: '#/components/schemas/Zxid'}]
        fits:
          description: Whether one transaction can contain all changes.
          type: boolean
        bytes:
          description: The size of the request if all changes are in one transaction.
          type: integer
        counts:
          description: The total numbers, even if the lists are shorter.
          type: object
          required: [create, change, delete, kept, acl]
          additionalProperties: false
          properties:
            create: {type: integer}
            change: {type: integer}
            delete: {type: integer}
            kept: {type: integer}
            acl: {type: integer}
        truncated:
          description: Whether a list was cut, at `limit` or at 4 MiB of paths.
          type: boolean
        create: {type: array, items: {$ref: '#/components/schemas/DifferentZnode'}}
        change: {type: array, items: {$ref: '#/components/schemas/DifferentZnode'}}
        delete: {type: array, items: {$ref: '#/components/schemas/DifferentZnode'}}
        kept:
          description: >-
            Znodes that will still differ. They are left as they are, unless `delete` lists them too.
          type: array
          items: {$ref: '#/components/schemas/DifferentZnode'}
        acl:
          description: |
            Existing znodes with a different ACL. An import changes the ACLs; a rollback does so
            only with `restoreAcl`.
          type: array
          items: {$ref: '#/components/schemas/DifferentZnode'}
        except:
          description: The paths that are left out. Missing if there are none.
          type: array
          items: {$ref: '#/components/schemas/Path'}
        exceptNotFound:
          description: The paths of `except` that exist neither now nor in the earlier state, if any.
          type: array
          items: {$ref: '#/components/schemas/Path'}
        inUse:
          description: Up to 100 keys whose programs' state this would rewind. Missing if there are none.
          type: array
          items: {$ref: '#/components/schemas/KeyInUse'}
    KeyInUse:
      description: >-
        A key whose last write would be taken back. The optional members are missing if the history
        lacks them, or you may not see them.
      type: object
      required: [path, by]
      properties:
        path:
          description: The key, or the folder of sequential znodes.
          allOf: [{$ref: '#/components/schemas/Path'}]
        by: {enum: [hand, program]}
        zxid: {$ref: '#/components/schemas/Zxid'}
        time: {type: integer, format: int64}
        author: {type: string}
        message: {type: string}
    DifferentZnode:
      type: object
      required: [path]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        mzxid:
          description: The `mzxid` of the existing znode.
          allOf: [{$ref: '#/components/schemas/Zxid'}]
        endsProtection:
          description: Present if this deletes the top of a protection, so that a new znode there would not be protected.
          type: boolean
        protected:
          description: True if not everyone may read the existing znode.
          type: boolean
        label:
          description: In a dry run, the path with the real names of escaped keys, such as `/app/"a/b"`.
          type: string
        types:
          description: In a dry run, the old and the new type of a key, if they differ.
          type: array
          items: {type: string}
        onlyNote:
          description: True for a folder in which only the note about its keys changes.
          type: boolean
        recreated:
          description: >-
            The znode is deleted and created again, because its mode differs, or the mode of a znode
            above it differs. Missing otherwise.
          type: boolean
        reason:
          description: |
            Why the znode is left as it is. `ephemeral`: it is an ephemeral, either now or in the
            state to restore or import. `ancestor`: a znode below it stays. `below-ephemeral`: it
            would be below an existing ephemeral, which cannot have children. `conflict`: it exists
            with another value, mode or ACL, and `onConflict` does not allow to replace it.
          enum: [ephemeral, ancestor, below-ephemeral, conflict]
    TreeChange:
      description: The changes that were applied.
      type: object
      required: [zxid, created, changed, deleted, acl, kept]
      properties:
        zxid:
          description: >-
            The zxid of the last transaction of the change. If there was nothing to change, the last
            transaction in the current state.
          allOf: [{$ref: '#/components/schemas/Zxid'}]
        created: {type: integer}
        changed: {type: integer}
        deleted: {type: integer}
        acl:
          description: How many ACLs were set.
          type: integer
        warning:
          description: Present if a restored queue may lose its order, because the leader is ZooKeeper.
          type: string
        kept:
          description: How many znodes still differ. A dry run lists them.
          type: integer
        except:
          description: As in a dry run.
          type: array
          items: {$ref: '#/components/schemas/Path'}
        exceptNotFound:
          description: As in a dry run.
          type: array
          items: {$ref: '#/components/schemas/Path'}
    TreeLine:
      description: One znode of an export or import.
      type: object
      required: [path]
      additionalProperties: false
      properties:
        path:
          description: >-
            The path relative to the top of the subtree. The top itself is `/` and comes first.
          allOf: [{$ref: '#/components/schemas/Path'}]
        text:
          description: >-
            The value; null for null data. Without `text` and `base64`, the value is empty.
          type: [string, 'null']
        base64: {type: string}
        mode: {enum: [persistent, ephemeral, container, persistent-with-ttl], default: persistent}
        ttlMs: {type: integer, minimum: 1}
        acl:
          description: If missing, an existing znode keeps its ACL, and a new znode gets its parent's.
          allOf: [{$ref: '#/components/schemas/ACL'}]
        counter:
          description: >-
            For a folder that has lost children, the number of its next sequential child. An import
            raises the folder's counter to it. With no children and no value, the folder reads as `{}`.
          type: integer
          format: int32
          minimum: 0
        type:
          description: >-
            Only in the first line, for a single key whose text does not tell its type. With
            `plain`, the text decides. If missing, an import keeps the type that is noted.
          enum: [string, 'null', object, plain]
        key:
          description: Only in the first line, the real name of an escaped key.
          type: string
        znodes:
          description: |
            The number of lines; only in the first line. An import refuses a body with fewer or more
            lines, because it may be incomplete. If you remove lines, remove this field too.
          type: integer
    Zxid:
      type: string
      description: The epoch and the counter of a transaction.
      pattern: '^([0-9a-f]{16}|0x[0-9a-fA-F]{1,16})$'
      examples: ['0000000100000007']
    SessionID:
      type: string
      pattern: '^([0-9a-f]{16}|0x[0-9a-fA-F]{1,16})$'
    Path:
      type: string
      description: A znode's path, with its first slash.
      pattern: '^/'
    Flag:
      description: A parameter without a value is true. `True`, `yes`, `1` and their opposites work too.
      type: boolean
    Duration:
      description: '`30s`, `500ms`, `1h30m`, `7d`, or a number of seconds.'
      type: string
      pattern: '^[0-9][0-9A-Za-z. ]*$'
    Lifetime:
      description: How long something lives, with a unit, as in `30s`, `500ms`, `1h30m` or `7d`.
      type: string
      pattern: '^[0-9][0-9A-Za-z. ]*[A-Za-z]$'
    Mode:
      enum: [persistent, ephemeral, container, persistent-with-ttl]
    Stat:
      type: object
      required:
        - czxid
        - mzxid
        - pzxid
        - ctime
        - mtime
        - version
        - cversion
        - aversion
        - ephemeralOwner
        - dataLength
        - numChildren
        - mode
        - ttlMs
      properties:
        czxid: {$ref: '#/components/schemas/Zxid'}
        mzxid: {$ref: '#/components/schemas/Zxid'}
        pzxid: {$ref: '#/components/schemas/Zxid'}
        ctime: {type: integer, format: int64}
        mtime: {type: integer, format: int64}
        version: {type: integer, format: int32}
        cversion: {type: integer, format: int32}
        aversion: {type: integer, format: int32}
        ephemeralOwner:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/SessionID'}]
        dataLength: {type: integer, format: int32}
        numChildren: {type: integer, format: int32}
        mode: {$ref: '#/components/schemas/Mode'}
        ttlMs: {type: [integer, 'null'], format: int64}
    Znode:
      type: object
      required: [path, stat]
      properties:
        hint: {type: string, description: For people; present if the request probably meant something else.}
        path: {$ref: '#/components/schemas/Path'}
        text: {type: string, description: The value if it is valid UTF-8.}
        base64: {type: string, contentEncoding: base64, description: The value if it is not valid UTF-8.}
        note: {type: boolean, description: 'Present if the value is the note of a document, which programs should treat as empty.'}
        stat: {$ref: '#/components/schemas/Stat'}
    Written:
      type: object
      required: [path, zxid]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        stat: {$ref: '#/components/schemas/Stat'}
    Envelope:
      type: object
      description: Contains at most one of `text` and `base64`.
      additionalProperties: false
      properties:
        text: {type: string}
        base64: {type: string, contentEncoding: base64}
        acl: {$ref: '#/components/schemas/ACL'}
        mode: {$ref: '#/components/schemas/Mode'}
        ttl: {$ref: '#/components/schemas/Lifetime'}
    Children:
      type: object
      required: [path, children, next, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        children:
          type: array
          items:
            oneOf:
              - type: string
              - type: object
                required: [name]
                properties:
                  name: {type: string}
                  stat: {$ref: '#/components/schemas/Stat'}
                  text: {type: string}
                  base64: {type: string, contentEncoding: base64}
                  note: {type: boolean, description: As in a znode.}
                  protected: {type: boolean, description: Present if an ACL hides the value from some clients.}
                  code:
                    description: Replaces a value that the client may not read.
                    type: string
                    enum: [forbidden]
        next:
          type: [string, 'null']
          description: The cursor of the next page; null on the last page.
        stat: {$ref: '#/components/schemas/Stat'}
    ACL:
      type: array
      minItems: 1
      maxItems: 1000
      items:
        type: object
        required: [scheme, id, perms]
        additionalProperties: false
        properties:
          scheme: {enum: [world, right, auth, digest, ip, x509, sasl]}
          id: {type: string}
          perms:
            type: array
            items: {enum: [read, write, create, delete, admin]}
    TransactionOperation:
      type: object
      required: [op, path]
      additionalProperties: false
      description: |
        `version` and `ifMatch` (tags, or `*`) are for `check`, `set` and `delete`. Like `If-Match`
        of a write, `ifMatch` compares only the mzxid in the tag. `mode`, `sequential` and `ttl`
        are for `create`. `put` sets a znode or creates it, and its result says which. `parents` and
        `acl` are for `create` and `put`; a `put` fails if its znode exists with another ACL. A `check` with a value fails unless the znode has this value.
      properties:
        op: {enum: [check, create, set, put, delete]}
        path: {$ref: '#/components/schemas/Path'}
        text: {type: string}
        base64: {type: string, contentEncoding: base64}
        version: {type: integer, format: int32}
        ifMatch: {type: string}
        mode: {$ref: '#/components/schemas/Mode'}
        sequential: {type: boolean}
        parents: {type: boolean}
        acl: {$ref: '#/components/schemas/ACL'}
        ttl: {$ref: '#/components/schemas/Lifetime'}
    TransactionResult:
      type: object
      required: [op, path, status]
      properties:
        op: {enum: [check, create, set, put, delete]}
        path: {$ref: '#/components/schemas/Path'}
        status: {type: integer}
        code: {type: string}
        stat: {$ref: '#/components/schemas/Stat'}
    IdempotencyKey:
      type: string
      description: A key. The later writes of a slot add their number and a nonce.
      pattern: '^[!-~]{1,255}( [1-9][0-9]{0,8} [0-9a-fA-F]{16})?$'
    Outcome:
      type: object
      required: [state, zxid]
      properties:
        state: {enum: [committed, cancelled]}
        zxid: {$ref: '#/components/schemas/Zxid'}
        response:
          description: |
            The response to the write. Missing if no member's history has the write any more. The
            results of a transaction do not include its checks.
          type: object
          required: [status]
          properties:
            status: {type: integer}
            body:
              type: object
              required: [zxid]
              properties:
                zxid: {$ref: '#/components/schemas/Zxid'}
                path: {$ref: '#/components/schemas/Path'}
                stat: {$ref: '#/components/schemas/Stat'}
                results:
                  type: array
                  items: {$ref: '#/components/schemas/TransactionResult'}
    MemberID: {type: integer, minimum: 0, maximum: 254}
    MemberRole:
      description: A participant votes. An observer has all data, and does not vote.
      enum: [participant, observer]
    Host: {type: string, minLength: 1, maxLength: 253, description: A name or an IP address.}
    Port: {type: integer, minimum: 1, maximum: 65535}
    ClientAddress:
      type: [string, 'null']
      description: '`host:port` for ZooKeeper''s clients. The member listens there, as far as its own settings allow.'
    Members:
      type: object
      required: [version, changeable, members, text]
      properties:
        version:
          $ref: '#/components/schemas/Zxid'
          description: The transaction of the last change. 0 if the members have never changed.
        changeable: {type: boolean, description: Whether this node has `reconfigEnabled=true`.}
        members:
          type: array
          description: Empty for a node without lines `server.N`.
          items:
            type: object
            required: [id, role, host, quorumPort, electionPort, client]
            properties:
              id: {$ref: '#/components/schemas/MemberID'}
              role: {$ref: '#/components/schemas/MemberRole'}
              host: {$ref: '#/components/schemas/Host'}
              quorumPort: {$ref: '#/components/schemas/Port'}
              electionPort: {$ref: '#/components/schemas/Port'}
              client: {$ref: '#/components/schemas/ClientAddress'}
        text: {type: string, description: 'The same as lines of a configuration, as in `/zookeeper/config`.'}
    Limit:
      type: [integer, 'null']
      format: int64
      minimum: 0
    Quota:
      type: object
      required: [path, maxZnodes, maxBytes, znodes, bytes]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        maxZnodes: {$ref: '#/components/schemas/Limit'}
        maxBytes: {$ref: '#/components/schemas/Limit'}
        znodes: {type: integer, format: int64, description: 'The znodes, including the top one.'}
        bytes: {type: integer, format: int64, description: The size of all values.}
    Session:
      type: object
      required: [id, timeoutMs, ephemerals]
      properties:
        id: {$ref: '#/components/schemas/SessionID'}
        node: {type: integer, description: The member that has opened it.}
        timeoutMs: {type: integer, format: int32}
        ephemerals:
          type: array
          items: {$ref: '#/components/schemas/Path'}
        ephemeralsOmitted:
          type: boolean
          description: >-
            Present and true if `ephemerals` is empty because the list of all sessions has reached
            its limit of 16 MiB of paths. `GET /v1/sessions/{id}` always has them.
    Cursor:
      type: string
      description: >-
        A position in the history of one ensemble. It begins with a zxid. The rest is opaque.
    EventType:
      enum: [created, changed, deleted, children, acl]
    Event:
      type: object
      required: [zxid, type, path]
      properties:
        zxid: {$ref: '#/components/schemas/Zxid'}
        type: {$ref: '#/components/schemas/EventType'}
        path: {$ref: '#/components/schemas/Path'}
        time: {type: integer, format: int64, description: 'For `deleted` and `acl`, whose stat does not tell the time.'}
        stat:
          description: The stat right after the event. Missing for `deleted`.
          $ref: '#/components/schemas/Stat'
        text: {type: string, description: The new value if it is valid UTF-8.}
        base64: {type: string, contentEncoding: base64, description: The value if it is not valid UTF-8.}
        author: {type: [string, 'null'], description: 'With `include=author`, as in the history.'}
        message: {type: string, description: 'With `include=author`, as in the history.'}
        note: {type: boolean, description: As in a znode.}
        forgotten: {type: boolean, description: Replaces a value that an administrator has withdrawn.}
        protected: {type: boolean, description: 'With `include`: present if an ACL hides the values from some clients.'}
        previous:
          description: |
            With `include=previous`, for `changed` and `deleted`: the znode just before the event.
            If one transaction has replaced or deleted more than 8 MiB, the later values may be
            missing. Read them with `at`.
          type: object
          required: [stat]
          properties:
            forgotten: {type: boolean}
            note: {type: boolean}
            text: {type: string}
            base64: {type: string, contentEncoding: base64}
            stat: {$ref: '#/components/schemas/Stat'}
    Events:
      type: object
      required: [events, next, more]
      properties:
        hint: {type: string, description: For people; present if the request probably meant something else.}
        events:
          type: array
          items: {$ref: '#/components/schemas/Event'}
        next:
          description: The value for `since` in the next request, to any node.
          $ref: '#/components/schemas/Cursor'
        more:
          type: boolean
          description: Whether there is already more history after `next`.
    EventWithCursor:
      allOf:
        - $ref: '#/components/schemas/Event'
        - type: object
          required: [cursor]
          properties:
            cursor: {$ref: '#/components/schemas/Cursor'}
    EventLine:
      oneOf:
        - $ref: '#/components/schemas/EventWithCursor'
        - type: object
          description: The last line.
          required: [end, next]
          properties:
            end: {enum: [caught-up, wait, expired, stopping, busy, revoked, electing]}
            next: {$ref: '#/components/schemas/Cursor'}
    Issuer:
      description: A trusted issuer of JWTs.
      type: object
      required: [name, url, audience, nameClaim, signIn, keys, source]
      properties:
        name: {type: string}
        url: {type: string}
        audience: {type: string}
        nameClaim: {type: string}
        signIn: {type: boolean}
        keys: {type: array, items: {type: object}, description: The stored JSON Web Keys.}
        source: {type: string, enum: [discovery, kubernetes, given], description: Where the keys come from.}
        ca: {type: string}
        authorizationEndpoint: {type: string}
        tokenEndpoint: {type: string}
        scope: {type: string}
        changes: {type: array, items: {type: string}, description: 'After a change of an issuer that was trusted already: a sentence for each difference.'}
        unconfirmed: {type: array, items: {type: integer}, description: 'After a change: the members that have not confirmed it within three seconds.'}
    Rule:
      description: The rights of an issuer's tokens with certain claims.
      type: object
      required: [name, issuer, claims, rights]
      properties:
        name: {type: string}
        issuer: {type: string}
        claims: {type: object, additionalProperties: {type: string}}
        rights: {type: array, items: {type: string}}
        warning: {type: string, description: 'After a change: present if any project of a CI service can match the rule.'}
        unconfirmed: {type: array, items: {type: integer}, description: 'After a change: the members that have not confirmed it within three seconds.'}
    PublicSubtrees:
      type: object
      required: [public, unconfirmed]
      properties:
        public:
          type: array
          items: {$ref: '#/components/schemas/Path'}
        unconfirmed:
          description: The members that have not confirmed the change within three seconds.
          type: array
          items: {type: integer}
    ClientReport:
      type: object
      required: [clients, missing]
      properties:
        clients:
          type: array
          items:
            type: object
            required: [name, requests, requestsPerMinute, refusals, subscriptions, lastUse]
            properties:
              name: {type: string}
              requests: {type: integer, format: int64}
              requestsPerMinute: {type: integer, format: int64, description: The rate of the last ten seconds.}
              refusals: {type: integer, format: int64, description: 'Answers with the status 401, 403 or 429.'}
              subscriptions: {type: integer, description: The waiting requests and streams.}
              lastUse: {type: integer, format: int64, description: In milliseconds since 1970.}
        missing:
          description: The members that have not answered, or run ZooKeeper.
          type: array
          items: {type: integer}
    Watcher:
      type: object
      required: [kind, paths, scope, since, address, session]
      properties:
        kind:
          description: The resource of a waiting request, or the form of a stream.
          enum: [znode, children, acl, lock, election, cluster, events, stream, lines]
        paths:
          type: array
          items: {$ref: '#/components/schemas/Path'}
        scope: {type: [string, 'null'], enum: [node, children, subtree, null]}
        since: {type: integer, format: int64}
        address: {type: string, description: The client's address.}
        name: {type: string, description: The name of the client's token or certificate.}
        session:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/SessionID'}]
    LockMode:
      enum: [exclusive, shared]
    EntryToken:
      type: string
      description: The name of the entry's znode, which is a child of the lock or election.
      pattern: '^([^/]*__r?lock__|_c_[^/]*-(lock-|latch-|__READ__|__WRIT__))-?[0-9]{10}$'
    EntryNames:
      description: >-
        The library whose clients use the same queue. `curator` makes the entries of its
        `InterProcessMutex` for a lock, and of its `LeaderLatch` for an election.
      type: string
      enum: [kazoo, curator]
    Entry:
      type: object
      required: [token, zxid]
      properties:
        warning: {type: string, description: Present if the queue mixes kinds of names.}
        token: {$ref: '#/components/schemas/EntryToken'}
        zxid:
          description: |
            The entry's fencing number: the zxid at which it was created. Each new holder has a
            higher one. So send it with requests to other systems. They can remember the highest
            number, and refuse requests with a lower one.
          $ref: '#/components/schemas/Zxid'
        position:
          type: integer
          minimum: 1
          description: How many other entries must leave before it is this entry's turn.
    QueuedEntry:
      description: An entry that waits in the queue.
      allOf:
        - $ref: '#/components/schemas/Entry'
        - type: object
          required: [position]
          properties:
            position: {type: integer, minimum: 1}
    Contender:
      type: object
      required: [token, zxid, session, since]
      properties:
        token: {$ref: '#/components/schemas/EntryToken'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        mode:
          description: Only for locks.
          $ref: '#/components/schemas/LockMode'
        session:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/SessionID'}]
        since: {type: integer, format: int64, description: When the entry was created.}
        text: {type: string}
        base64: {type: string, contentEncoding: base64}
    Lock:
      type: object
      required: [path, holders, queue]
      properties:
        hint: {type: string, description: For people; present if the request probably meant something else.}
        warning: {type: string, description: Present if the queue mixes kinds of names.}
        path: {$ref: '#/components/schemas/Path'}
        holders:
          type: array
          description: One exclusive holder, or several shared ones.
          items: {$ref: '#/components/schemas/Contender'}
        queue:
          type: array
          items: {$ref: '#/components/schemas/Contender'}
    Election:
      type: object
      required: [path, leader, candidates]
      properties:
        warning: {type: string, description: Present if the queue mixes kinds of names.}
        path: {$ref: '#/components/schemas/Path'}
        leader:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Contender'}]
        candidates:
          type: array
          items: {$ref: '#/components/schemas/Contender'}
    Snapshot:
      type: object
      required: [zxid, bytes, time, digest, sha256]
      properties:
        zxid:
          description: The snapshot contains everything up to this transaction, and nothing else.
          $ref: '#/components/schemas/Zxid'
        bytes: {type: integer, minimum: 0}
        time: {type: integer, format: int64, description: When the file was written.}
        digest:
          description: |
            The digest of the tree, computed as in ZooKeeper. It is the same on every node that has
            a snapshot of this zxid. Null if the file contains none.
          oneOf: [{type: 'null'}, {type: string, pattern: '^[0-9a-f]{16}$'}]
        sha256: {type: string, pattern: '^[0-9a-f]{64}$', description: The SHA-256 of the file.}
    Role:
      description: A node with the role `looking` is electing. It has no leader.
      enum: [leader, follower, observer, looking, down]
    Phase:
      enum: [election, discovery, synchronization, broadcast]
    Alarm:
      description: |
        - `digest-mismatch`: a transaction led to a different digest than the transaction itself
          states.
        - `disk-low`: less than a twentieth of the disk and less than 1 GiB is free.
        - `no-space`: there is no room for more data, on the disk or in the memory. Reads and deletes
          still work; other writes get 507.
        - `disk-failed`: a write or sync has failed. The node has left the ensemble, and its process
          ends soon.
        - `files-lost`: the node's files were deleted while it ran. It has left the ensemble until it
          has written its state again, and must not be restarted.
        - `slow-disk`: a sync of the log takes longer than `fsync.warningthresholdms`, or did so in
          the last minute (`cluster.alarmTime`).
        - `clock-jump`: in the last minute (`cluster.alarmTime`), the wall clock was changed by more
          than a second.
        - `clock-skew`: the wall clock differs by more than a second from the clocks of at least
          half of the members.
        - `held`: the node takes no part in the ensemble until an administrator decides.
        - `lost-data`: the node may lack writes that it has acknowledged. It waits for a leader that
          can send its whole state.
        - `stranger`: a configured server has the data of another ensemble.
        - `digest-differs`: the state differs from another member's state at the same zxid, and this
          node may be the one with the wrong state.
        - `backup-failed`: the last scheduled backup failed, or takes longer than `backup.interval`.
        - `history-lost`: a part of the history was lost less than ten minutes ago, and has not been
          fetched from another member yet.
      enum: [digest-mismatch, disk-low, no-space, disk-failed, slow-disk, clock-jump, clock-skew, held, lost-data, stranger, digest-differs, backup-failed, history-lost, files-lost]
    Failure:
      description: |
        Why this node does not hear the member:

        - `gone`: the member's connections are closed, and no process listens at its address.
        - `silent`: no member hears it.
        - `cut`: this node does not hear it, but another member does.
        - `one-way`: packets between this node and the member arrive in only one direction.

        `gone` is detected at once, a silent leader in a second, the rest in `syncLimit` ticks.
        `/v1/cluster` calls a member of Aviary `silent` after 4 s at the latest.
      enum: [gone, silent, cut, one-way]
    Timeline:
      type: object
      required: [samples, incidents]
      properties:
        now: {type: integer, format: int64}
        from: {type: integer, format: int64, description: The beginning of the period.}
        changes:
          description: The transactions that people have probably made. The history has their details.
          type: array
          items:
            type: object
            required: [time, kind, zxid]
            properties:
              time: {type: integer, format: int64}
              kind:
                description: >-
                  `apply` (a deployment), `edit` (a change by hand), `undo`, `rollback`, `import`, `copy`, `move`,
                  `deletion` (of a folder with ten znodes or more), `members`, or `message` for another
                  write with a message.
                type: string
              zxid: {$ref: '#/components/schemas/Zxid'}
              count: {type: integer, description: 'Present if several have merged. `time` and `zxid` are those of the last.'}
              firstTime: {type: integer, format: int64, description: Present with `count`.}
        outages:
          description: >-
            Each time of at least half a second without a leader. It begins when the last leader and a
            quorum were last heard.
          type: array
          items:
            type: object
            required: [from, to, durationMs, cutOff]
            properties:
              from: {type: integer, format: int64}
              to: {type: [integer, 'null'], format: int64, description: Null while the outage lasts.}
              durationMs: {type: integer, format: int64}
              cutOff:
                description: >-
                  Whether the node that saw it reached no quorum. While such an outage lasts, the other
                  members may have a leader. If they had one, the node drops the outage afterwards.
                type: boolean
              blackout:
                description: >-
                  Present if too few nodes were running to see it. It begins with their last sign of
                  life, which in an idle ensemble can be a minute before their end.
                type: boolean
        elections:
          description: Each change of the leader, also a planned one.
          type: array
          items:
            type: object
            required: [time, leader]
            properties:
              time: {type: integer, format: int64}
              leader: {type: integer, format: int64}
              count: {type: integer, description: Present if several have merged.}
              firstTime: {type: integer, format: int64, description: Present with `count`.}
        lanes:
          description: What each member has done. Nothing is known of a time between two spans.
          type: array
          items:
            type: object
            required: [member, spans]
            properties:
              member: {type: integer, format: int64}
              spans:
                type: array
                items:
                  type: object
                  required: [from, to, state]
                  properties:
                    from: {type: integer, format: int64}
                    to: {type: integer, format: int64}
                    state:
                      description: >-
                        `leading`, `following` (also an observer), `electing` (also while it
                        synchronizes), `down` or `held`.
                      type: string
        unknown:
          description: The parts of the period that this node cannot tell.
          type: array
          items:
            type: object
            required: [from, to]
            properties:
              from: {type: integer, format: int64}
              to: {type: integer, format: int64}
        sampleMs: {type: integer, description: 'The length of a sample: 5 s for an hour, 150 s for a day, and 15 min for a week.'}
        samples:
          description: >-
            The rates are means for all nodes together, rounded up. The
            other figures are the highest ones.
          type: array
          items:
            type: object
            required: [time, readsPerSecond, writesPerSecond, p50Us, p99Us, waiting, sessions, diskPercent]
            properties:
              time: {type: integer, format: int64}
              readsPerSecond: {type: integer}
              writesPerSecond: {type: integer}
              failedReadsPerSecond: {type: integer}
              failedWritesPerSecond: {type: integer}
              p50Us: {type: [integer, 'null']}
              p99Us: {type: [integer, 'null']}
              waiting: {type: integer}
              sessions: {type: integer}
              diskPercent: {type: [integer, 'null']}
        incidents:
          description: At most 200; the oldest of the most frequent kind are left out. A failure has the time at which its member was last heard.
          type: array
          items:
            type: object
            required: [time, kind, member, text]
            properties:
              time: {type: integer, format: int64}
              kind: {type: string, description: '`election`, `failure`, `repair`, `alarm` or `members`.'}
              member: {type: [integer, 'null']}
              text: {type: string}
    PendingLoss:
      type: object
      description: How much a held node would lose by joining. Other nodes leave it out.
      required: [transactions, writes, lastWrite]
      properties:
        transactions: {type: [integer, 'null'], description: Null if it would lose all its data.}
        writes: {type: integer, description: 'The writes in its log, except those to `/aviary` and `/zookeeper`.'}
        lastWrite: {type: [integer, 'null'], format: int64, description: 'The time of the newest one, in milliseconds since 1970.'}
    ProcessUsage:
      type: object
      required: [cpuPercent, memoryBytes, uptimeMs, backupAgeMs, statesReceived]
      properties:
        cpuPercent: {type: integer, description: In the last second; 100 is one core.}
        memoryBytes: {type: integer, format: int64}
        uptimeMs: {type: integer, format: int64}
        backupAgeMs:
          description: Null if no scheduled backup is known.
          type: [integer, 'null']
          format: int64
        statesReceived:
          description: How often the process has got a leader's whole state.
          type: integer
    Traffic:
      description: >-
        The requests for znodes, locks and elections that one node has answered in the last second.
      type: object
      required: [readsPerSecond, writesPerSecond, p50Us, p99Us, waiting]
      properties:
        readsPerSecond: {type: integer}
        writesPerSecond: {type: integer}
        failedReadsPerSecond:
          description: The part of `readsPerSecond` that got 429, or 500 or more.
          type: integer
        failedWritesPerSecond: {type: integer, description: The same for `writesPerSecond`.}
        p50Us:
          description: >-
            The median duration in microseconds, estimated from a histogram. Requests that wait for
            a change are left out. Null if there was no request.
          type: [integer, 'null']
        p99Us: {type: [integer, 'null'], description: The 99th percentile of these durations.}
        waiting: {type: integer, description: How many requests and streams wait for a change.}
        shedding:
          type: boolean
          description: >-
            Present if the node has closed new connections in the last minute, because it was behind
            with its TLS handshakes.
    Advice:
      description: Something that is wrong, in plain words. The texts may change between versions.
      type: object
      required: [member, severity, problem, action]
      properties:
        member: {type: [integer, 'null'], description: Null if the whole ensemble is affected.}
        severity: {type: string, enum: [warning, critical]}
        problem: {type: string}
        action: {type: string, description: What an administrator can do.}
    Disk:
      type: object
      required: [totalBytes, freeBytes]
      properties:
        totalBytes: {type: integer, format: int64}
        freeBytes: {type: integer, format: int64}
    Cluster:
      type: object
      required: [id, epoch, leader, zxid, healthy, failureTolerance, members, history, alarms, recovery]
      properties:
        id: {type: [string, 'null'], description: 'The setting cluster.id, or else the name.'}
        name: {type: [string, 'null'], description: The random name that the ensemble has in its data.}
        epoch: {type: integer, format: int64}
        leader: {type: [integer, 'null'], format: int64}
        zxid: {$ref: '#/components/schemas/Zxid'}
        condition:
          description: >-
            The verdict. `down`: there is no leader, so writes fail. `attention`: there is one, but
            `advice` is not empty. `ok`: neither.
          type: string
          enum: [ok, attention, down]
        healthy: {type: boolean, description: Whether there is a leader with a quorum.}
        unchecked:
          description: >-
            Present if the node cannot check your token, because it has no leader. Only `condition`,
            `healthy` and `advice` are then filled in, and a long poll gets 503.
          type: boolean
        electing:
          description: >-
            Present in the first 5 s without a leader, unless too many voters are known to have failed.
          type: boolean
        failureTolerance:
          type: integer
          description: How many more voters may fail before there is no quorum.
        znodes: {type: integer, description: Without the root and the system's znodes.}
        sessions: {type: integer, description: Includes one session of each node.}
        members:
          type: array
          items: {$ref: '#/components/schemas/Member'}
        advice:
          type: array
          items: {$ref: '#/components/schemas/Advice'}
        notices:
          description: Mistakes in the set-up that do no harm yet, such as a certificate that ends soon.
          type: array
          items: {$ref: '#/components/schemas/Advice'}
        history: {$ref: '#/components/schemas/History'}
        alarms:
          type: array
          items: {$ref: '#/components/schemas/Alarm'}
        recovery: {$ref: '#/components/schemas/RecoveryState'}
    RecoveryState:
      description: The recovery state of the node that answers.
      type: object
      required: [state, cause, report]
      properties:
        state:
          description: >-
            `repairing`: the node is electing, or synchronizing with a leader. `held`: it takes no
            part in the ensemble until an administrator decides. `stranded`: it has had no
            quorum for a while, or has left the ensemble because its disk is full (cause
            `no-space`).
          type: string
          enum: [healthy, repairing, held, stranded]
        cause: {type: [string, 'null'], examples: [would-lose]}
        report:
          description: The digest of the report. Administrators send it back to permit the loss.
          type: [string, 'null']
    RecoveryStatus:
      allOf:
        - $ref: '#/components/schemas/RecoveryState'
        - type: object
          required: [progress, thresholds]
          properties:
            progress:
              description: Only while the state is `repairing`.
              oneOf:
                - type: 'null'
                - type: object
                  required: [phase, receivedBytes]
                  properties:
                    phase: {type: string, enum: [election, discovery, synchronization, broadcast]}
                    receivedBytes:
                      description: >-
                        How much of a leader's whole state has arrived. Null if none is being
                        received.
                      type: [integer, 'null']
            thresholds:
              type: object
              required: [maxLostTransactions]
              properties:
                maxLostTransactions:
                  description: >-
                    How many committed transactions the node may discard without the permission of
                    an administrator.
                  type: integer
    RecoveryReport:
      type: object
      required: [node, digest, cause, detail, mine, theirs, common, lost, transactions]
      properties:
        node: {type: integer}
        digest: {type: string, pattern: '^[0-9a-f]{64}$'}
        cause: {type: string, enum: [other-ensemble, other-name, would-lose]}
        detail: {type: string}
        mine: {type: string, description: The last transaction on this node that is known to be committed.}
        theirs: {type: [string, 'null'], description: The end of the leader's history.}
        common:
          type: [string, 'null']
          description: The last transaction that both this node and the leader have.
        lost:
          description: How many committed transactions would be lost; null for all.
          type: [integer, 'null']
        writesByPath:
          description: >-
            All writes that would be lost, except those to `/aviary` and `/zookeeper`, in at most
            50 rows that are sorted by path.
          type: array
          items:
            type: object
            required: [path, subtree, writes, zxid, time]
            properties:
              path: {type: string}
              subtree:
                description: >-
                  Whether the row counts the writes at or below `path` that no other row counts.
                  Sequential children share such a row, and so do the znodes of a wide folder.
                type: boolean
              writes: {type: integer}
              zxid: {$ref: '#/components/schemas/Zxid'}
              time: {type: integer, description: 'Of the newest write, in milliseconds since 1970.'}
        transactions:
          description: The newest 1,000 of the transactions that would be lost.
          type: array
          items:
            type: object
            required: [zxid, time, paths]
            properties:
              zxid: {$ref: '#/components/schemas/Zxid'}
              time: {type: integer, description: Milliseconds since 1970.}
              paths:
                description: The paths that the transaction changed; at most 10.
                type: array
                items: {type: string}
    RecoveryOrder:
      type: object
      required: [state, report]
      properties:
        state: {type: string, enum: [repairing]}
        report: {type: string}
    History:
      type: object
      required: [oldest]
      properties:
        oldest:
          description: This node has every event after this zxid.
          $ref: '#/components/schemas/Zxid'
        fetch:
          description: Present while a member fetches missing history.
          type: object
          properties:
            from: {type: integer, format: int64, description: The member that sends it.}
            bytes: {type: integer, format: int64, description: How much has arrived.}
        waitsFor: {type: integer, format: int64, description: The replaced member that stays until this one has its history.}
        incomplete: {type: boolean, description: 'Present if the member has lost earlier history, or has never got it.'}
        shortfall: {type: string, description: 'Present for an hour after a member has got only a part of the history. It says why: `no-room` or `stalled`.'}
    Member:
      type: object
      required: [id, role, phase, zxid, lag, lastContactMs, up, failure, disk, version, addresses, alarms]
      properties:
        id: {type: integer, format: int64}
        role: {$ref: '#/components/schemas/Role'}
        phase:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Phase'}]
        zxid:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Zxid'}]
        lag: {type: [integer, 'null'], description: How many transactions the member is behind.}
        lagMs: {type: [integer, 'null'], description: For how long the member has lacked a write that another has applied.}
        behind: {type: boolean, description: Whether the quorum has gone on without the member. It is then not ready.}
        lastContactMs: {type: [integer, 'null'], description: Time since this node last heard the member.}
        up: {type: boolean, description: 'Whether this node hears the member. If not, its role is `down`.'}
        foreign: {type: boolean, description: Whether its role is in another ensemble. It then counts for no quorum.}
        failure:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Failure'}]
        disk:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Disk'}]
        traffic:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Traffic'}]
        process:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/ProcessUsage'}]
        wouldLose: {$ref: '#/components/schemas/PendingLoss'}
        history: {$ref: '#/components/schemas/History'}
        version: {type: [string, 'null']}
        addresses:
          type: object
          required: [http, quorum, election]
          properties:
            http: {type: [string, 'null']}
            url: {type: [string, 'null'], description: The last known HTTP address with its scheme.}
            web: {type: array, items: {type: string}, description: The last known URLs of its `http.web.hosts`.}
            quorum: {type: [string, 'null']}
            election: {type: [string, 'null']}
        alarms:
          type: array
          items: {$ref: '#/components/schemas/Alarm'}
    Node:
      type: object
      required: [id, role, phase, synchronized, zxid, version, alarms]
      properties:
        id: {type: integer, format: int64}
        role: {enum: [leader, follower, observer, looking]}
        phase: {$ref: '#/components/schemas/Phase'}
        leader: {type: [integer, 'null'], format: int64}
        synchronized: {type: boolean, description: Whether the node is in the quorum and synchronized with it.}
        serving: {type: boolean, description: Whether the node has been synchronized since it started.}
        lagMs: {type: integer, description: For how long the node has lacked a write that another member has applied.}
        behind: {type: boolean, description: Whether the quorum has gone on without the node. It is then not ready.}
        epoch: {type: integer, format: int64}
        acceptedEpoch: {type: integer, format: int64}
        configVersion:
          description: The version of the configuration; 0 unless members were changed at run time.
          type: integer
          format: int64
        digests:
          description: |
            Digests of the served state, by zxid. Members compare them. Only members and
            administrators can see them.
          type: object
          additionalProperties: {type: string, pattern: '^[0-9a-f]{16}$'}
        ensemble: {type: [string, 'null'], description: The name of the ensemble in the node's data.}
        setUp:
          description: What the members compare to make the `notices` of `/v1/cluster`.
          type: object
          properties:
            faults: {type: array, items: {type: string}}
            certificateEnd: {type: [integer, 'null'], format: int64, description: In milliseconds since 1970.}
            authorityEnd: {type: integer, format: int64, description: The same for the CA certificate of a managed node.}
            tokensDigest: {type: [string, 'null'], description: Only for members and administrators.}
            clientNotices:
              description: Notices about single clients. Empty unless you are an administrator.
              type: array
              items:
                type: object
                properties:
                  kind: {type: string}
                  name: {type: string}
                  daysLeft: {type: integer}
            remarks:
              description: Notices about the node's own files, such as writes that it has set aside.
              type: array
              items:
                type: object
                properties:
                  kind: {type: string}
                  detail: {type: string}
            web: {type: array, items: {type: string}, description: The URLs of `http.web.hosts`.}
            makesBackups: {type: boolean}
            preferredLeader: {type: boolean, description: The setting `cluster.preferredLeader`.}
            treeFull: {type: boolean, description: Whether the tree's size is a cause of the alarm `no-space`.}
            joining: {type: boolean, description: Whether a managed node has not finished its join.}
            ports:
              description: The addresses of running members that a managed node has tried.
              type: object
              properties:
                reached: {type: array, items: {type: string}}
                closed: {type: array, items: {type: string}}
        currentEpoch: {type: integer, format: int64}
        zxid: {$ref: '#/components/schemas/Zxid'}
        logged: {$ref: '#/components/schemas/Zxid'}
        durable: {$ref: '#/components/schemas/Zxid'}
        queues:
          type: object
          properties:
            writesPending: {type: integer}
            writesParked: {type: integer}
            requestsWaiting: {type: [integer, 'null']}
            connections: {type: [integer, 'null']}
        history: {$ref: '#/components/schemas/History'}
        learners:
          type: array
          items:
            type: object
            properties:
              id: {type: integer, format: int64}
              acknowledged: {$ref: '#/components/schemas/Zxid'}
              active: {type: boolean}
        sessions: {type: integer}
        znodes: {type: integer}
        dataBytes: {type: integer, format: int64}
        traffic: {$ref: '#/components/schemas/Traffic'}
        process: {$ref: '#/components/schemas/ProcessUsage'}
        wouldLose: {$ref: '#/components/schemas/PendingLoss'}
        disk:
          oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Disk'}]
        instance: {type: string, description: A random id that is new at each start of the node.}
        polls: {type: integer, format: int64, description: How many polls of other members it has begun since then.}
        electionAddress: {type: string, description: The host and the election port in the node's own line.}
        peers:
          type: array
          description: How this node sees the other members.
          items:
            type: object
            required: [id, up, failure, lastContactMs, hears]
            properties:
              id: {type: integer, format: int64}
              up: {type: boolean}
              failure:
                oneOf: [{type: 'null'}, {$ref: '#/components/schemas/Failure'}]
              lastContactMs: {type: [integer, 'null']}
              instance: {type: string, description: The `instance` that has answered the last poll.}
              poll: {type: integer, format: int64, description: The number of that poll.}
              electionAddress: {type: string, description: 'Where it is listed, if the members were changed at run time.'}
              hears:
                type: array
                description: >-
                  The members from which this member receives packets, as it reports itself.
                items:
                  type: object
                  required: [id, lastContactMs]
                  properties:
                    id: {type: integer, format: int64}
                    lastContactMs: {type: integer, format: int64}
        time: {type: integer, format: int64, description: The time on the node's wall clock.}
        alarms:
          type: array
          items: {$ref: '#/components/schemas/Alarm'}
        version: {type: string}
        libraries:
          type: object
          additionalProperties: {type: string}
        startedAt: {type: integer, format: int64}
        uptimeMs: {type: integer, format: int64}
    Problem:
      type: object
      description: A problem, as in RFC 9457.
      required: [type, title, status, detail, code, retryable, outcome]
      properties:
        type: {type: string, description: The address that explains the code.}
        title: {type: string}
        status: {type: integer}
        check: {type: string, description: 'The check that a JWT has failed, such as `expired` or `audience`.'}
        detail: {type: string}
        code: {$ref: '#/components/schemas/ProblemCode'}
        path: {$ref: '#/components/schemas/Path'}
        paths:
          description: 'For `forbidden`: the protected parts that you may not read. For `in-use`: the znodes in use.'
          type: array
          items: {$ref: '#/components/schemas/Path'}
        inUse:
          description: 'For `in-use`: who has last written them.'
          type: array
          items: {$ref: '#/components/schemas/KeyInUse'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        retryable: {type: boolean}
        reason:
          description: 'For `session-expired`: how the session ended.'
          enum: [expired, closed, unknown]
        outcome: {enum: [not-applied, applied, unknown]}
        bytes: {type: integer}
        limit: {type: integer}
        operations: {type: integer}
    CursorProblem:
      description: A problem with a cursor of events.
      allOf:
        - $ref: '#/components/schemas/Problem'
        - type: object
          properties:
            oldest: {$ref: '#/components/schemas/Cursor'}
            current: {$ref: '#/components/schemas/Cursor'}
    HistoryProblem:
      description: A problem with an earlier moment.
      allOf:
        - $ref: '#/components/schemas/Problem'
        - type: object
          properties:
            oldest: {$ref: '#/components/schemas/Zxid'}
    ConditionProblem:
      description: A problem with a condition, with the znode's current tag and stat.
      allOf:
        - $ref: '#/components/schemas/Problem'
        - type: object
          properties:
            etag: {type: string}
            stat: {$ref: '#/components/schemas/Stat'}
    TransactionProblem:
      description: A problem with a transaction, with the result of each operation.
      allOf:
        - $ref: '#/components/schemas/Problem'
        - type: object
          properties:
            operationIndex: {type: integer, minimum: 0}
            results:
              description: The other operations have the status 424.
              type: array
              items: {$ref: '#/components/schemas/TransactionResult'}
    ProblemCode:
      description: '`/v1/problems/<code>` explains each code. Later versions may add more.'
      enum:
        - bad-request
        - bad-parameter
        - bad-zxid
        - bad-path
        - bad-session
        - bad-acl
        - unauthenticated
        - forbidden
        - no-route
        - no-node
        - no-parent
        - method-not-allowed
        - request-timeout
        - abandoned
        - node-exists
        - not-empty
        - ephemeral-parent
        - mode-mismatch
        - owned
        - contended
        - no-outcome
        - already-committed
        - key-cancelled
        - key-reused
        - slot-lost
        - no-quota
        - quota-overlap
        - too-stale
        - held
        - snapshot-running
        - no-snapshot
        - bad-snapshot
        - not-held
        - no-report
        - fence-lost
        - failed-dependency
        - session-expired
        - session-moved
        - not-enabled
        - no-member
        - member-exists
        - bad-members
        - static-members
        - change-in-progress
        - only-copy
        - would-lose-quorum
        - cannot-lead
        - zxid-diverged
        - ambiguous-time
        - history-gone
        - cursor-expired
        - cursor-diverged
        - precondition-failed
        - too-large
        - transaction-too-large
        - uri-too-long
        - unsupported-encoding
        - expectation-failed
        - misdirected
        - other-ensemble
        - precondition-required
        - busy
        - throttled
        - too-many-keys
        - headers-too-large
        - internal
        - needs-aviary-leader
        - no-quorum
        - electing
        - just-restored
        - node-behind
        - overloaded
        - stopping
        - outcome-unknown
        - http-version
        - quota
        - no-space
        - document-too-large
        - cannot-undo
        - forgotten
        - bad-issuer
        - needs-upgrade
        - has-own-value
        - would-retype
        - in-use
        - open-acl
        - mixed-queue
        - access-not-replicated
        - name-exists
        - no-name
        - name-in-file
        - tokens-differ
        - not-managed
        - bad-invitation
