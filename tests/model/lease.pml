/* A spin model of the group's lease in peer mode: can two nodes ever serve?
 *
 * A store keeps one ownership key: the owner and its epoch. The key is bound to the owner's lease, and is free when
 * that lease expires. Every node has a daemon, a service, and a guardian that outlives the daemon. A daemon renews its
 * lease, receives snapshots of the key (`word` in the code), and acquires, passes or releases the key. With failsafe,
 * the active node may also ask the others to promise not to take over, and keep serving on those promises. A daemon may
 * stall at any moment, also between deciding to start the service and starting it. It may be killed and restarted, and
 * then loses all its state.
 *
 * Time advances in ticks, and between two ticks any events may happen in any order. A deadline of a running daemon or
 * of the guardian is modelled by not advancing time until the action is done.
 *
 *     sent                              sent + TTL
 *      |--- serves ---|- GUARD -|- MARGIN -|
 *                     |         left = 0: nothing may serve
 *                     left = GUARD: the daemon has stopped; if not, the guardian does
 *
 * The full model has too many states for a quick run. Each kind of delay is therefore enabled with -D, and is
 * instantaneous otherwise. The switches can be combined in longer runs.
 *   CLOCKS     a renewal and its response take any time, or are lost; within each lease or
 *              promise a clock may drift by a tick against the store's, in the unsafe direction
 *   MESSAGES   requests, responses and snapshots take any time, or are lost. A request may still
 *              be executed after its sender has timed out or died. No stalls
 *   FAILSAFE   the active node may ask the others for promises
 *   N=3        three nodes, none of which passes the key
 *   CALM       no daemon stalls or dies
 *   EPOCHS=3   the run ends after the third grant instead of the second. The first is given
 *
 * The claims, asserted whenever a service starts: no other node serves, and the node's epoch is higher than any under
 * which another node has served.
 *
 * Not modelled: a machine that hangs as a whole, or a guardian that is killed while the daemon stalls (the hardware
 * watchdog covers both), and a store that loses data.
 *
 * Each of these switches breaks a claim, which shows that the model can detect the fault:
 *   NO_MARGIN     the lease is used to its very end
 *   SMALL_MARGIN  the margin covers a late scheduler, but not clock drift
 *   NO_GUARDIAN   a daemon that stalls or dies leaves its service running
 *   SPARED        the guardian stops the service, but not the stalled daemon, which wakes up
 *   FROM_ANSWER   the lease is counted from the response, not from before the request was sent
 *   BELIEVED      after a pass or release without a response the next snapshot is trusted,
 *                 although that request may still be in flight
 *   STALE         a snapshot from before the node's last transaction, or of its old lease, is trusted
 *   SILENCE       failsafe: a node that does not respond counts as consenting
 *   FRESH         failsafe: renewing a new lease, to which no key is bound, counts as a proof
 *   FORGOTTEN     failsafe: a restarted daemon need not wait */

#ifndef N
#define N 2
#endif
#ifndef EPOCHS
#define EPOCHS 2
#endif

#ifdef MESSAGES
#define TTL    4
#else
#define TTL    5
#endif
#define GUARD  1
#if defined(NO_MARGIN)
#define MARGIN 0
#elif defined(SMALL_MARGIN)
#define MARGIN 1
#else
#define MARGIN 2 /* one tick for the clock, one for what happens in the last tick */
#endif
#define PROOF  (TTL - MARGIN) /* validity of a renewal, from when it was sent */
#define HOLD   (TTL + 1)      /* length of a promise, including the drift */
#define NOBODY N

/* States of a daemon */
#define UP      0
#define NEW     1 /* killed, or restarted and waiting for its first snapshot */
#define STALLED 2

/* Requests; 0 is none */
#define ACQUIRE 1
#define RELEASE 2
#define PASS    3 /* + the target node */

#define THERE 1 /* request in flight to the store */
#define OK    2 /* response in flight */
#define NO    3

/* Contents of a snapshot, and states of a request for a promise */
#define MINE  1
#define FREE  2
#define OTHER 3
#define ASKED 1
#define YES   2

/* ---- The store ---- */

byte owner = 0, epoch = 1;
byte lease[N]; /* remaining ticks; 0: expired */

/* ---- Nodes ---- */

byte daemon[N];
bool serves[N], starting[N]; /* starting: decided, not done */
byte left[N];                /* ticks until the service must be stopped */
bool left_slow[N];
bool holds[N]; /* the daemon believes that it owns the group */
byte with[N];  /* the epoch of that ownership */
bool doubt[N]; /* its pass or release may still be in flight */

byte renewal[N], age[N];
bool age_slow[N];

byte request[N], stage[N], request_epoch[N]; /* the request that the daemon waits for */
byte ghost[N], ghost_epoch[N];               /* an abandoned request that may still arrive */

byte word[N], word_epoch[N];
bool word_old[N]; /* the snapshot predates the node's own last request */

#ifdef FAILSAFE
byte promise[N];
bool promise_fast[N];
bool vouched[N];    /* the proof comes from the others' promises */
bool lost_lease[N]; /* the store has reported the lease as expired */
bool asking[N];
byte answer[N * N]; /* asker * N + asked */
byte asked_age[N];
bool asked_slow[N];
#define promised(i) (promise[i] > 0)
#define by_others(i) vouched[i]
#define lost(i) lost_lease[i]
#if N == 2
#define ASKER (1 - i)
#ifdef SILENCE
#define ENOUGH true
#else
#define ENOUGH (answer[i * N + 1 - i] == YES)
#endif
#else
#define ASKER  ((i + 1) % N)
#define ASKER2 ((i + 2) % N)
#ifdef SILENCE
#define ENOUGH (answer[i * N + ASKER] == YES || answer[i * N + ASKER2] == YES)
#else
#define ENOUGH (answer[i * N + ASKER] == YES && answer[i * N + ASKER2] == YES)
#endif
#endif
#else
#define promised(i) false
#define by_others(i) false
#define lost(i) false
#endif

/* ---- History, for the claims ---- */

byte top_epoch = 1, top_node;

#ifdef MESSAGES
#define FIRST_NODE N
#else
#define FIRST_NODE 0
#endif
#define lives(i)  (daemon[i] <= NEW)
#define idle(i)   (daemon[i] == UP && request[i] == 0)
#define out(i)    (!serves[i] && !starting[i])
#define proven(i) (left[i] > GUARD)

/* ---- Unused variables are reset to zero, so that equivalent states are equal ---- */

inline forget_request(i)
{
    request[i] = 0;
    stage[i] = 0;
    request_epoch[i] = 0
}

inline forget_renewal(i)
{
    renewal[i] = 0;
    age[i] = 0;
    age_slow[i] = false
}

inline forget_word(i)
{
    word[i] = 0;
    word_epoch[i] = 0;
    word_old[i] = false
}

inline forget_proof(i)
{
    left[i] = 0;
    left_slow[i] = false
#ifdef FAILSAFE
    ;
    vouched[i] = false
#endif
}

inline forget_asking(i)
{
#ifdef FAILSAFE
    asking[i] = false;
    asked_age[i] = 0;
    asked_slow[i] = false;
    for (k : 0 .. N - 1) {
        answer[i * N + k] = 0
    }
    k = 0
#else
    skip
#endif
}

/* ---- The store: one process for the requests of each node ---- */

inline carry_out(what, e)
{
    if
    :: what == ACQUIRE && owner == NOBODY && epoch + 1 == e && lease[i] > 0 ->
        owner = i;
        epoch = e;
        done = true
    :: what >= PASS && owner == i && epoch + 1 == e && lease[what - PASS] > 0 ->
        owner = what - PASS;
        epoch = e;
        done = true
    :: what == RELEASE && owner == i && epoch == e ->
        owner = NOBODY;
        done = true
    :: else -> done = false
    fi
}

inline read_word()
{
    word[i] = (owner == i -> MINE : (owner == NOBODY -> FREE : OTHER));
    word_epoch[i] = (word[i] == OTHER -> 0 : epoch)
}

#ifdef MESSAGES
active [N] proctype Store()
{
    byte i = _pid;
    bool done;

    serves[0];
    do
    :: d_step {
        stage[i] == THERE ->
        carry_out(request[i], request_epoch[i]);
        stage[i] = (done || request[i] != ACQUIRE -> OK : NO);
        word_old[i] = (word[i] != 0);
        done = false
    }
    :: d_step {
        ghost[i] != 0 ->
        carry_out(ghost[i], ghost_epoch[i]);
        ghost[i] = 0;
        ghost_epoch[i] = 0;
        done = false
    }
    :: d_step { /* the request is lost */
        ghost[i] != 0 ->
        ghost[i] = 0;
        ghost_epoch[i] = 0
    }
    :: d_step { /* a snapshot is read, and sent to the node */
        word[i] == 0 && request[i] == 0 && lives(i) ->
        read_word()
    }
    od
}
#endif

/* ---- A node: its daemon, its guardian, and their faults ---- */

inline serve_under(e)
{
    for (k : 0 .. N - 1) {
        assert(k == i || !serves[k])
    }
    k = 0;
    assert(e > top_epoch || (e == top_epoch && top_node == i));
    top_epoch = e;
    top_node = i
}

/* Records that this node owns the group with epoch e. */
inline take(e)
{
    holds[i] = true;
    with[i] = e;
    doubt[i] = false;
    if
    :: serves[i] -> serve_under(e)
    :: else
    fi
#ifdef FAILSAFE
    ;
    lost_lease[i] = false
#endif
}

/* Records that this node does not own the group. A running service is stopped before the next tick. */
inline lose()
{
    holds[i] = false;
    with[i] = 0;
    doubt[i] = false;
    starting[i] = false;
    if
    :: !serves[i] -> forget_proof(i)
    :: else
    fi;
    forget_asking(i);
    if
    :: daemon[i] == NEW -> daemon[i] = UP
    :: else
    fi
}

inline send(what, e)
{
    request[i] = what;
    stage[i] = THERE;
    request_epoch[i] = e
}

/* Applies a snapshot. If a restarted daemon finds that it is the owner and the service runs, no pass or release can be
 * in flight; if the service is stopped, one may be. */
inline believe()
{
    if
    :: word[i] == MINE && daemon[i] == NEW ->
        take(word_epoch[i]);
        doubt[i] = !serves[i];
        daemon[i] = UP
    :: word[i] == MINE && daemon[i] == UP && word_epoch[i] != with[i] -> take(word_epoch[i])
    :: word[i] == MINE && daemon[i] == UP && word_epoch[i] == with[i] ->
#ifdef BELIEVED
        doubt[i] = false
#else
        skip
#endif
    :: word[i] == FREE && serves[i] && (daemon[i] == NEW || by_others(i)) -> skip
    :: word[i] == FREE && !(serves[i] && (daemon[i] == NEW || by_others(i))) -> lose()
    :: word[i] == OTHER -> lose()
    fi
}

inline give_up()
{
    doubt[i] = (doubt[i] || (request[i] != ACQUIRE && holds[i]));
    forget_request(i)
}

/* Handles a successful renewal. It extends the proof unless the node is known to have lost the key. */
inline renewed()
{
    if
#ifdef FRESH
    :: true ->
#else
    :: (serves[i] && !holds[i]) || lost(i)
    :: else ->
#endif
#ifdef FAILSAFE
        vouched[i] = false;
#endif
#ifdef FROM_ANSWER
        left[i] = PROOF;
        left_slow[i] = false
#else
        left[i] = PROOF - age[i];
        left_slow[i] = age_slow[i]
#endif
    fi
}

/* Handles an expired lease, with which the key is gone too, and creates a new lease. */
inline lease_gone()
{
    if
    :: lease[i] == 0 -> lease[i] = TTL
    :: else
    fi;
#ifndef STALE
    forget_word(i); /* the snapshot refers to the old lease */
#endif
    if
#ifdef FAILSAFE
    :: vouched[i] && serves[i] -> lost_lease[i] = true
    :: else -> lose()
#else
    :: true -> lose()
#endif
    fi
}

/* Handles the response to a request. After a pass or release the node is not the owner, even if the request was
 * refused. */
inline ended()
{
#ifndef STALE
    if
    :: word_old[i] -> forget_word(i)
    :: else
    fi;
#endif
    word_old[i] = false;
    if
    :: request[i] == ACQUIRE && stage[i] == OK ->
        take(request_epoch[i]);
        daemon[i] = UP
    :: request[i] == ACQUIRE && stage[i] == NO
    :: request[i] != ACQUIRE -> lose()
    fi
}

inline do_now(what, e)
{
    send(what, e);
    carry_out(request[i], request_epoch[i]);
    stage[i] = (done || request[i] != ACQUIRE -> OK : NO);
    done = false;
    ended();
    forget_request(i)
}

#ifdef MESSAGES
#define do_or_send send
#else
#define do_or_send do_now
#endif

/* Kills the daemon. Its request stays in flight, and the service and the guardian keep running. */
inline die()
{
    if
    :: stage[i] == THERE && ghost[i] == 0 ->
        ghost[i] = request[i];
        ghost_epoch[i] = request_epoch[i]
    :: else
    fi;
    forget_request(i);
    forget_word(i);
    forget_renewal(i);
    lose();
#ifdef FAILSAFE
    vouched[i] = false;
    lost_lease[i] = false;
    promise[i] = 0;
    promise_fast[i] = false;
#endif
#ifdef NO_GUARDIAN
    forget_proof(i);
#endif
#if defined(FAILSAFE) && !defined(FORGOTTEN)
    promise[i] = HOLD;
#endif
    daemon[i] = NEW
}

active [N] proctype Node()
{
    byte i = _pid - FIRST_NODE, k;
    bool done;

    serves[0];
    do
    /* The lease. */
#ifdef CLOCKS
    :: d_step { lives(i) && renewal[i] == 0 && left[i] < PROOF -> renewal[i] = THERE }
    :: d_step {
        renewal[i] == THERE ->
        if
        :: lease[i] > 0 -> lease[i] = TTL; renewal[i] = OK
        :: else -> forget_renewal(i); renewal[i] = NO
        fi
    }
    :: d_step { lives(i) && renewal[i] == OK -> renewed(); forget_renewal(i) }
    :: d_step { lives(i) && renewal[i] == NO && request[i] == 0 -> lease_gone(); forget_renewal(i) }
    :: d_step { renewal[i] != 0 -> forget_renewal(i) } /* lost, or timed out */
#else
    :: d_step {
        lives(i) && request[i] == 0 && (left[i] < PROOF || lease[i] < TTL) ->
        if
        :: lease[i] > 0 -> lease[i] = TTL; renewed()
        :: else -> lease_gone()
        fi
    }
#endif

    /* Snapshots from the store. A node may try to acquire a free key. */
#ifdef MESSAGES
    :: d_step { lives(i) && word[i] != 0 && request[i] == 0 -> believe(); forget_word(i) }
    :: d_step {
        lives(i) && word[i] == FREE && request[i] == 0 && !promised(i) && word_epoch[i] < EPOCHS ->
        believe();
        send(ACQUIRE, word_epoch[i] + 1);
        forget_word(i)
    }
    :: d_step { word[i] != 0 -> forget_word(i) } /* lost */
#else
    :: d_step { lives(i) -> read_word(); believe(); forget_word(i) }
    :: d_step {
        lives(i) && owner == NOBODY && lease[i] > 0 && !promised(i) && epoch < EPOCHS ->
        read_word();
        believe();
        forget_word(i);
        do_now(ACQUIRE, epoch + 1)
    }
#endif

    /* The service starts, or stops for any reason; after a stop the key may be released or passed. */
    :: d_step {
        idle(i) && holds[i] && !doubt[i] && out(i) && proven(i) ->
        starting[i] = true
    }
    :: d_step {
        daemon[i] == UP && starting[i] ->
        starting[i] = false;
        serves[i] = true;
        serve_under(with[i])
    }
    :: d_step {
        lives(i) && serves[i] ->
        serves[i] = false;
        forget_asking(i);
        if
        :: !holds[i] -> forget_proof(i)
        :: else
        fi
    }
    :: d_step { idle(i) && holds[i] && out(i) -> do_or_send(RELEASE, with[i]) }
#if N == 2
    :: d_step {
        idle(i) && holds[i] && !doubt[i] && out(i) && with[i] < EPOCHS ->
        do_or_send(PASS + (1 - i), with[i] + 1)
    }
#endif

#ifdef MESSAGES
    /* The end of a request. */
    :: d_step { lives(i) && stage[i] > THERE -> ended(); forget_request(i) }
    :: d_step { /* timed out, but may still be in flight */
        lives(i) && stage[i] == THERE && ghost[i] == 0 ->
        ghost[i] = request[i];
        ghost_epoch[i] = request_epoch[i];
        give_up()
    }
    :: d_step { stage[i] != 0 && lives(i) -> give_up() } /* the request or its response is lost */
#endif

    /* Faults of the daemon. */
#if !defined(MESSAGES) && !defined(CALM)
    :: d_step { daemon[i] == UP -> daemon[i] = STALLED }
    :: d_step { daemon[i] == STALLED -> daemon[i] = UP }
#endif
#ifndef CALM
    :: d_step { daemon[i] != NEW || !out(i) || request[i] != 0 -> die() }
#endif
#ifdef FAILSAFE
    /* The active node requests promises from the others. A refusal is modelled as no response. */
    :: d_step {
        daemon[i] == UP && holds[i] && serves[i] && left[i] > 0 && !asking[i] ->
        asking[i] = true;
        for (k : 0 .. N - 1) {
            answer[i * N + k] = (k == i -> YES : ASKED)
        }
        k = 0
    }
    :: d_step {
        lives(i) && out(i) && !holds[i] && request[i] == 0 && answer[ASKER * N + i] == ASKED ->
        promise[i] = HOLD;
        promise_fast[i] = false;
        answer[ASKER * N + i] = YES
    }
#if N == 3
    :: d_step {
        lives(i) && out(i) && !holds[i] && request[i] == 0 && answer[ASKER2 * N + i] == ASKED ->
        promise[i] = HOLD;
        promise_fast[i] = false;
        answer[ASKER2 * N + i] = YES
    }
#endif
    :: d_step {
        daemon[i] == UP && asking[i] && holds[i] && serves[i] && ENOUGH ->
        if
        :: PROOF - asked_age[i] > left[i] ->
            left[i] = PROOF - asked_age[i];
            left_slow[i] = asked_slow[i];
            vouched[i] = true
        :: else
        fi;
        forget_asking(i)
    }
    :: d_step { daemon[i] == UP && asking[i] -> forget_asking(i) } /* timed out */
#endif

    /* The guardian stops the service, and kills a stalled daemon. */
#ifndef NO_GUARDIAN
    :: d_step {
        !out(i) && left[i] <= GUARD && !(daemon[i] == UP && starting[i]) ->
        serves[i] = false;
#ifndef SPARED
        if
        :: daemon[i] == STALLED -> die()
        :: else
        fi;
#endif
        if
        :: !holds[i] -> forget_proof(i)
        :: else
        fi
    }
#endif
    od
}

/* ---- Time ---- */

#ifdef NO_GUARDIAN
#define guardian_owes(i) false
#else
#ifdef SPARED
#define guardian_owes(i) (serves[i] && left[i] == 0)
#else
#define guardian_owes(i) (!out(i) && left[i] == 0)
#endif
#endif
#define daemon_owes(i) \
    ((daemon[i] == UP && serves[i] && left[i] <= GUARD) || \
     (daemon[i] == UP && (starting[i] || (serves[i] && !holds[i]))))
#define owes(i) (guardian_owes(i) || daemon_owes(i))

#if N == 3
#define nobody_owes (!owes(0) && !owes(1) && !owes(2))
#else
#define nobody_owes (!owes(0) && !owes(1))
#endif

inline count_up(t, slow)
{
    if
    :: t++
#ifdef CLOCKS
    :: !slow -> slow = true
#endif
    fi
}

active proctype Clock()
{
    byte i, k;

    /* Initially the first node owns the group, and has served for a long time. */
    d_step {
        lease[0] = TTL;
        left[0] = PROOF;
        holds[0] = true;
        with[0] = 1;
        serves[0] = true
    }
    do
    :: atomic {
        nobody_owes ->
        do
        :: i < N ->
            if
            :: left[i] > 0 -> left[i]--
#ifdef CLOCKS
            :: left[i] > 0 && !left_slow[i] -> left_slow[i] = true
#endif
            :: left[i] == 0
            fi;
            if
            :: left[i] == 0 -> left_slow[i] = false
            :: else
            fi;
            if
            :: renewal[i] == THERE || renewal[i] == OK -> count_up(age[i], age_slow[i])
            :: else
            fi;
            if
            :: age[i] >= PROOF -> forget_renewal(i)
            :: else
            fi;
            if
            :: lease[i] > 0 -> lease[i]--
            :: else
            fi;
            if
            :: lease[i] == 0 && owner == i -> owner = NOBODY
            :: else
            fi;
#ifdef FAILSAFE
            if
            :: promise[i] > 0 -> promise[i]--
#ifdef CLOCKS
            :: promise[i] > 1 && !promise_fast[i] ->
                promise[i] = promise[i] - 2;
                promise_fast[i] = true
#endif
            :: promise[i] == 0
            fi;
            if
            :: promise[i] == 0 -> promise_fast[i] = false
            :: else
            fi;
            if
            :: asking[i] -> count_up(asked_age[i], asked_slow[i])
            :: else
            fi;
            if
            :: asked_age[i] >= PROOF -> forget_asking(i)
            :: else
            fi;
#endif
            i++
        :: else -> break
        od;
        i = 0
    }
    od
}
