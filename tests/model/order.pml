/* A spin model of one controller whose operations arrive late: can two servers ever serve?
 *
 * The controller starts the service on one server. At any moment it may abandon that start, stop the service there, and
 * start it on the other server. If the start has no response, it first waits until the start's deadline has passed by
 * its own clock. The network delivers an operation at any later time, never, or more than once. A start takes time on
 * the server.
 *
 * A server checks each operation: it rejects a start that is older than the newest operation it has received, a newer
 * operation ends a running start, and nothing is done after the deadline.
 *
 *   SUSPEND         a server may be suspended: its uptime stands still
 *   ONCE            no operation is delivered twice, as over TCP
 *   NO_NUMBER       the server does not record operation numbers
 *   NO_END          a newer operation does not end a running start
 *   NO_DEADLINE  the server does not check the deadline */
#define STARTS 3
#define SERVER(k) ((k) % 2)
#define NUMBER(k) (2 * (k) + 1) /* of start k; its stop has the next one */

bool on_the_way[STARTS], runs[STARTS], answered[STARTS];
bool expired[STARTS]; /* by the uptime of its server */
bool serves[2];
byte heard[2];

#ifdef NO_DEADLINE
#define IN_TIME(k) true
#else
#define IN_TIME(k) (!expired[k])
#endif
#ifdef NO_NUMBER
#define NEWEST(k) true
#else
#define NEWEST(k) (NUMBER(k) >= heard[SERVER(k)])
#endif
#ifdef NO_END
#define GOES_ON(k) IN_TIME(k)
#else
#define GOES_ON(k) (IN_TIME(k) && NEWEST(k))
#endif

active [STARTS] proctype start()
{
    byte k = _pid;

    do
    :: atomic { on_the_way[k] && IN_TIME(k) && NEWEST(k) ->
#ifdef ONCE
        on_the_way[k] = false;
#endif
        heard[SERVER(k)] = NUMBER(k);
        runs[k] = true }
    :: atomic { runs[k] && GOES_ON(k) ->
        runs[k] = false;
        serves[SERVER(k)] = true;
        assert(!serves[1 - SERVER(k)]);
        if
        :: answered[k] = true
        :: skip /* the answer is lost */
        fi }
    od
}

active proctype controller()
{
    byte k;

    for (k : 0 .. STARTS - 1) {
        on_the_way[k] = true;
        if
        :: answered[k]
        :: expired[k] = true
#ifdef SUSPEND
        :: skip /* the deadline has passed, but not on the server */
#endif
        fi;
        atomic { /* the stop, and the status check that confirms it */
            heard[SERVER(k)] = NUMBER(k) + 1;
            serves[SERVER(k)] = false
        }
    }
}
