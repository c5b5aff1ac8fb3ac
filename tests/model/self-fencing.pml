/* Self-fencing, as lua/fences/self_fence.lua and lua/scripts/watcher implement it: a model for spin.
 *
 * The parties are the active node A, the standby B, the controller C and the file server F. Time passes in ticks. Any
 * step may be put off for ever and any request may be lost, which covers every cut and restored link. C may suspect
 * A at any moment, and may cancel a fence and continue its wait later. A drill only puts off the orderly stop.
 *
 * CLAIM is what is checked:
 *
 *   never_two    when B starts, nothing of A runs, and no write of A can arrive any more
 *   untouched    the service goes on while C, F, or C and B are down, for any length of time
 *   takes_over   when A dies while it is armed, B starts after one wait; after two if F has forgotten a revocation
 *
 * The last two are checked in a calm run from each state to which they apply: there is no further fault, and the
 * parties that are up act within a tick.
 *
 * With POOL, C may stall at any moment until its etcd lease has ended. Another member then goes on as C, from the state
 * in etcd. The stalled one, D, resumes at any time with what it knew, and what it has sent may still arrive. C may
 * run on A: the watcher is armed there too, and a reset of A is then also a crash of C.
 *
 * C saves from time to time how much of its wait is left. After a restart or a handover, the wait goes on from there. So
 * only spans of monotonic clocks add up, and in the calm run of a pool, a handover at each tick delays nothing.
 *
 * WITHOUT names one rule or assumption that is left out. `run` has a sentence for each, and expects a counterexample.
 * To read one:  spin -DCLAIM=never_two -DWITHOUT=tombstone -run -bfs -E self-fencing.pml, then the same with -t -p
 * in place of -run -bfs -E.
 */
#ifndef GRANTS
#define GRANTS 2
#endif
#ifndef T
#define T 2 /* ticks of the lease */
#endif
#ifndef POOL
#define POOL 0
#endif
#ifndef WITHOUT
#define WITHOUT nothing
#endif

mtype = { never_two, untouched, takes_over, nothing };
mtype = { /* the rules of the node */
    from_stamp, real_mkdir, by_share, by_controller, own_process, errors_ignored, reset, watchdog, no_restart, bar,
    sync, newer_grant, supersede, keep_lease };
mtype = { /* the rules of the controller and the standby */
    arm_first, answer_in_time, journal_unarmed, journal_disarm, disarm_last, journal_revoked, silence, new_grant,
    tombstone, all_grants, same_share, repeatable, from_confirmation, wait_watchdog, wait_clock, wait_write,
    wait_after_restart, wait_after_grant, marker, saved_wait, journal_grant };
mtype = { /* the rules of a pool: a member needs its etcd lease to … */
    lease_to_renew, lease_to_revoke, lease_to_start, lease_to_disarm };
mtype = { /* the assumptions */
    no_autostart, slow_boot, no_replica, no_suspend, own_file_server, own_controller };
#define HAS(rule) (WITHOUT != rule)

/* One tick each for the watchdog, for a slow clock, and for a write that was sent. */
#define WAIT (T + HAS(wait_watchdog) + HAS(wait_clock) + HAS(wait_write))

/* ---- The active node ---- */

mtype:Service = { off, runs, dirty, in_flight }; /* dirty: stopped, with cached writes. in_flight: reset a moment ago */
mtype:Watcher = { absent, armed, stopping, hung };
mtype:Renewal = { unasked, asked, granted };
mtype:Service service = off;
mtype:Watcher watcher = absent;
byte held;                         /* the watcher's grant */
byte left;                         /* remaining ticks of the lease, or until the watchdog resets */
mtype:Renewal echo = unasked, mkdir = unasked;
byte echo_left, mkdir_left;        /* remaining validity of each pending renewal */
byte echo_grant, mkdir_grant;
bool start_is_sent;                /* a start is in flight, and may arrive at any time */
bool in_grace;                     /* the lease has ended, and the watcher uses the watchdog's tick */
bool was_slow, is_suspended;       /* A's clock has lost a tick; A is a paused VM */

/* ---- The file server ---- */

bool has_tombstone[GRANTS];        /* otherwise `alive` is a directory, or the watcher creates it */
bool has_marker;                   /* of the present attempt */

/* ---- The controller ---- */

byte grant;                        /* in the journal: the newest grant, */
bool is_revoked, is_armed;         /* and the two flags of its lease */
byte disarmed, revoked;            /* such a request was sent for the grants below these, and may arrive at any time */

mtype:Operation = { idle, may_start, stop_sent, stopped, proven, fencing };
mtype:Attempt = { none, sent, done, waiting };
mtype:Operation operation = idle;
mtype:Attempt attempt = none;      /* state of the revocation; outlasts a cancelled fence */
byte timer;
bool is_up = true, b_has_started;

/* ---- The member that has stalled ---- */

byte d_echo_left;                  /* remaining validity of a renewal that D has sent; 0: none */
bool d_acts;                       /* D goes on without its etcd lease; only if a rule of the pool is left out */

/* ---- The calm run ---- */

#define A 1
#define B 2
#define C 4
#define F 8
bool is_calm;
byte down, ticks_left;
#define FREE         (!is_calm)    /* faults and optional actions are enabled */
#define UP(parties)  ((down & (parties)) == 0)
#define ON_A         (UP(A) && !is_suspended)
#define IN_C(others) (is_up && UP(C | (others)))
#define WATCHES      (watcher == armed || watcher == stopping)
#define HAS_LEASE    (ON_A && WATCHES && left > 0)
#define IS_WRITTEN   (service == off || !HAS(sync) && service == dirty)

hidden byte i;

inline lose_echo() { echo = unasked; echo_left = 0; echo_grant = 0 }
inline lose_mkdir() { mkdir = unasked; mkdir_left = 0; mkdir_grant = 0 }
inline end_watcher() { watcher = absent; held = 0; left = 0; in_grace = false; lose_echo(); lose_mkdir() }
inline forget_attempt() { attempt = none; timer = 0; has_marker = false }
inline renew(worth) { in_grace = in_grace && worth == 0; left = (!HAS(from_stamp) -> T : (worth > left -> worth : left)) }
inline count_down(ticks) { ticks = (ticks > 0 -> ticks - 1 : 0) }

/* Resets A. No connection survives, and the controller misses a response before A is back. */
inline reset_node() {
    service = (service == off -> off : in_flight);
    start_is_sent = false;
    operation = (operation == may_start && HAS(slow_boot) -> idle : operation);
    end_watcher()
}

/* arm.sh, or a grant that a standby has named on the share.
 * The first lease counts from the watcher's start, even if the grant has been revoked. */
inline arm(g) {
    if
    :: watcher == absent -> watcher = armed; held = g; left = T
    :: WATCHES && g > held -> held = g; left = (HAS(keep_lease) -> left : T)
    :: else
    fi
}

/* The next controller finds no attempt, or one whose remaining time is more or less out of date. */
inline hand_over_attempt() {
    if
    :: forget_attempt()
    :: attempt == waiting -> timer = (HAS(wait_after_restart) -> timer : 0)
    :: attempt == waiting -> timer = WAIT
    fi
}

inline start_standby() { b_has_started = true; operation = idle; forget_attempt() }

inline tick(counts) {
    count_down(timer);
    service = (service == in_flight -> off : service);
    if
    :: counts -> count_down(left); count_down(echo_left); count_down(mkdir_left); count_down(d_echo_left)
    :: else
    fi;
    if
    :: watcher == hung && left == 0 && HAS(watchdog) -> reset_node()
    :: else
    fi
}

active proctype world()
{
    do
    :: b_has_started -> assert(CLAIM != never_two || service == off && !start_is_sent); break
    :: else ->
        if
        /* ---- Requests that arrive on the active node, however late ---- */
        :: atomic { FREE && ON_A -> if :: arm(0) :: grant >= 1 -> arm(1) :: grant >= 2 -> arm(2) fi }
        :: d_step { FREE && ON_A && watcher == armed && (held < disarmed || !HAS(newer_grant) && disarmed > 0) ->
            end_watcher() }
        :: d_step { FREE && ON_A && start_is_sent -> start_is_sent = false; service = runs }
        :: d_step { FREE && start_is_sent -> start_is_sent = false }
        :: d_step { ON_A && operation == stop_sent ->
            operation = stopped; start_is_sent = start_is_sent && !HAS(supersede);
            service = (service == runs -> dirty : service) }

        /* ---- Its kernel ---- */
        :: d_step { FREE && ON_A -> reset_node() }
        :: d_step { ON_A && UP(F) && service == dirty -> service = off }
        :: d_step { FREE && !HAS(no_autostart) && service == off && watcher == absent -> service = runs }
        :: d_step { FREE && !HAS(no_suspend) && WATCHES -> is_suspended = !is_suspended }

        /* ---- Its watcher: watch.sh, and renew_lease of node.sh ---- */
        :: d_step { FREE && ON_A && WATCHES && left >= in_grace -> /* It stalls or hangs. The watchdog follows the lease. */
            watcher = hung; left = left + !in_grace; in_grace = false; lose_echo(); lose_mkdir() }
        :: d_step { FREE && watcher == hung && left > 1 -> watcher = armed; left-- } /* The stall ends. */
        :: d_step { FREE && !HAS(no_restart) && watcher == hung -> watcher = armed; left = T }
        :: d_step { FREE && ON_A && WATCHES && left == 0 && !in_grace -> in_grace = true; left = 1 }
        :: d_step { ON_A && WATCHES && left == 0 ->
            if
            :: HAS(reset) -> reset_node()
            :: else -> service = (service == runs -> dirty : service); start_is_sent = false; end_watcher()
            fi }

        :: d_step { HAS_LEASE && left < T && HAS(by_share) && watcher == armed && mkdir == unasked ->
            mkdir = asked; mkdir_left = T; mkdir_grant = held }
        :: d_step { UP(F) && mkdir == asked && (!has_tombstone[mkdir_grant] || !HAS(real_mkdir)) ->
            mkdir = granted; mkdir_grant = 0 }
        :: d_step { HAS_LEASE && UP(F) && mkdir == granted -> renew(mkdir_left); lose_mkdir() }
        :: d_step { mkdir != unasked && FREE -> lose_mkdir() }
        :: d_step { mkdir == asked && !FREE && UP(F) && has_tombstone[mkdir_grant] -> lose_mkdir() }

        :: d_step { HAS_LEASE && left < T && HAS(by_controller) && echo == unasked &&
                (HAS(own_process) || mkdir == unasked || UP(F)) -> echo = asked; echo_left = T }
        :: d_step { IN_C(0) && echo == asked && (!is_revoked || !is_armed || !HAS(silence)) ->
            echo = granted; echo_grant = grant }
        :: d_step { HAS_LEASE && UP(C) && echo == granted ->
            if :: echo_grant >= held -> renew(echo_left) :: else fi;
            lose_echo() }
        :: d_step { FREE && echo != unasked -> lose_echo() }

        :: d_step { HAS_LEASE && watcher == armed && (UP(F) -> has_tombstone[held] && left <= 1 : !HAS(errors_ignored)) ->
            /* It has waited for a new grant. */
            watcher = stopping; start_is_sent = start_is_sent && !HAS(bar); lose_mkdir() }
        :: d_step { HAS_LEASE && watcher == stopping && service == runs -> service = dirty }
        :: d_step { HAS_LEASE && watcher == stopping && IS_WRITTEN -> end_watcher() }
        :: d_step { FREE && HAS_LEASE && watcher == stopping && held > 0 -> watcher = armed } /* it has a new grant */

        /* ---- The standby and the file server: revoke.sh ---- */
        :: d_step { UP(B | F) && attempt == sent && (HAS(repeatable) || !has_tombstone[grant]) ->
            for (i : 0 .. grant) {
                has_tombstone[i] = has_tombstone[i] || HAS(tombstone) && (i == grant || HAS(all_grants))
            }
            has_marker = true; attempt = done }
        :: d_step { FREE && attempt == sent && (!HAS(same_share) || !HAS(no_replica)) ->
            has_marker = true; attempt = done } /* in another directory than A's */
        :: atomic { FREE -> /* an earlier revocation lands late */
            if
            :: revoked > 0 -> has_tombstone[0] = HAS(tombstone)
            :: revoked > 1 -> has_tombstone[1] = HAS(tombstone)
            :: revoked > 2 -> has_tombstone[GRANTS - 1] = HAS(tombstone)
            :: else
            fi }
        :: atomic { FREE -> /* F crashes, and forgets a revocation */
            has_marker = false;
            if :: has_tombstone[0] = false :: has_tombstone[1] = false :: has_tombstone[GRANTS - 1] = false fi }

        /* ---- The controller arms, starts and stops: self_fence.lua ---- */
        :: d_step { FREE && is_up && is_revoked && (operation == idle || operation == fencing) && grant + 1 < GRANTS ->
            grant = grant + HAS(new_grant); is_revoked = false;
            if :: HAS(wait_after_grant) -> forget_attempt() :: else fi }
        :: d_step { FREE && is_up && (operation == idle && !is_revoked || !HAS(answer_in_time) && operation != proven) &&
                (watcher == armed && held == grant || !HAS(arm_first)) -> is_armed = true; operation = may_start }
        :: d_step { FREE && is_up && operation == idle && !is_revoked -> /* A refuses, and serves without a watcher */
            is_armed = is_armed && !HAS(journal_unarmed); operation = may_start }
        :: d_step { FREE && operation == may_start -> operation = idle; start_is_sent = true }
        :: d_step { FREE && is_up && operation == idle -> /* a pause */
            is_armed = is_armed && !HAS(journal_disarm); is_revoked = true; disarmed = grant + 1 }
        :: d_step { FREE && is_up && operation == idle ->
            operation = stop_sent;
            if :: !HAS(disarm_last) -> is_revoked = true; disarmed = grant + 1 :: else fi }
        :: d_step { IN_C(A) && operation == stopped && service == off ->
            operation = proven; is_revoked = true; disarmed = grant + 1 }
        :: d_step { IN_C(B) && operation == proven -> start_standby() }
        :: d_step { FREE && operation != idle -> operation = idle } /* it fails, or is cancelled */

        /* ---- The controller fences ---- */
        :: d_step { IN_C(0) && (FREE || !UP(A)) && is_armed && operation != fencing ->
            operation = fencing; is_revoked = true }
        :: d_step { IN_C(B) && operation == fencing && attempt == none ->
            attempt = sent; is_revoked = true; revoked = grant + 1; timer = (HAS(from_confirmation) -> 0 : WAIT) }
        :: d_step { FREE && (attempt == sent || attempt == done) -> forget_attempt() }
        :: d_step { IN_C(B) && attempt == done -> attempt = waiting; timer = (HAS(from_confirmation) -> WAIT : timer) }
        :: d_step { IN_C(B | F) && operation == fencing && attempt == waiting && timer == 0 ->
            if :: has_marker || !HAS(marker) -> start_standby() :: else -> forget_attempt() fi }
        :: atomic { FREE && is_up ->
            is_up = false; operation = idle; is_revoked = is_revoked && (HAS(journal_revoked) || disarmed > grant);
            hand_over_attempt() }
        :: d_step { !is_up && UP(C) -> is_up = true }

        /* ---- A member stalls, and another takes over: engine/pool ---- */
        :: atomic { FREE && POOL && is_up ->
            /* At worst, D has just fetched a timestamp, and its renewal passes for any grant. */
            d_echo_left = (!is_revoked || !is_armed || !HAS(journal_grant) -> T : d_echo_left);
            d_acts = !HAS(lease_to_renew) || !HAS(lease_to_revoke) || !HAS(lease_to_disarm) ||
                !HAS(lease_to_start) && operation == fencing && attempt == waiting && timer == 0;
            operation = idle; hand_over_attempt() }
        :: d_step { FREE && HAS_LEASE && d_echo_left > 0 -> renew(d_echo_left) }
        :: d_step { FREE && d_acts && !HAS(lease_to_renew) -> d_echo_left = T }
        :: d_step { FREE && d_acts && !HAS(lease_to_revoke) -> has_tombstone[0] = true }
        :: d_step { FREE && d_acts && !HAS(lease_to_disarm) -> disarmed = 1 }
        :: d_step { FREE && d_acts && !HAS(lease_to_start) -> start_standby() }

        /* ---- Time. A healthy watcher acts at once when its lease ends. ---- */
        :: d_step { FREE && (!WATCHES || left > 0 || is_suspended) -> tick(true) }
        :: d_step { FREE && !was_slow && watcher != absent && left > 0 -> was_slow = true; tick(false) }

        /* ---- The calm run ---- */
        :: atomic { FREE && CLAIM == untouched && service == runs && watcher == armed && left == T && held == grant &&
                !is_revoked && operation == idle && is_up ->
            is_calm = true;
            if :: down = C :: down = F :: down = (HAS(own_file_server) -> C | B : C | B | F) fi }
        :: d_step { FREE && CLAIM == takes_over && is_armed ->
            is_calm = true; reset_node(); down = (HAS(own_controller) -> A : A | C);
            ticks_left = ((attempt == done || attempt == waiting) && !has_marker -> 2 * WAIT : WAIT) }
        :: else -> d_step {
            assert(CLAIM != untouched || service == runs);
            assert(CLAIM != takes_over || ticks_left > 0);
            count_down(ticks_left); tick(true);
            if
            :: POOL && CLAIM == takes_over -> operation = idle; if :: !HAS(saved_wait) -> forget_attempt() :: else fi
            :: else
            fi }
        fi
    od
}
