/* Tests the lists that the C code gets from lua/util/known_ports.lua. */
#include "engine/known_ports.h"
#include "unit.h"

TEST(lists_have_the_order_of_the_table)
{
    ck_assert_str_eq(
        known_ports_list("probed"), " 25 143 587 110 80 443 8080 8443 3306 5432 6379 53 389 636 "
                                    "1883 8883 3128 2049 445 21 ");
    ck_assert_str_eq(known_ports_list("smtp"), " 25 587 465 ");
    ck_assert_str_eq(known_ports_list("service:dovecot"), " 143 110 993 995 4190 ");
    ck_assert_str_eq(known_ports_list("service:smtp"), "");
}

TEST(only_a_whole_port_is_found)
{
    ck_assert_ptr_nonnull(known_ports_find("https", 8443));
    ck_assert_ptr_null(known_ports_find("http", 808));
    ck_assert_ptr_null(known_ports_find("service:haproxy", 80));
}
