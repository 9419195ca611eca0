using OrleansGeo.Simulation.Checkers.Transactions;
using static OrleansGeo.Tests.Simulation.Checkers.Transactions.ListAnomalyTests;

namespace OrleansGeo.Tests.Simulation.Checkers.Transactions;

/// <summary>One history of registers for every anomaly, with and without versions, and correct histories.</summary>
public sealed class RegisterAnomalyTests
{
    [Fact]
    public void Sequential_transactions_are_accepted() => Expect("""
        0 [0..10] committed@1: write x 1; write y 2
        1 [20..30] committed@2: read x 1@1; write x 3; read x 3
        0 [40..50] committed: read x 3@2; read y 2@1; read z nothing
        2 [60..70] aborted: write x 4
        2 [80..] unknown: write x 5
        """, TransactionLevel.StrictSerializable);

    [Fact]
    public void A_transaction_that_does_not_see_its_own_write_is_internal() => Expect("""
        0 [0..10] committed: write x 1
        1 [0..10] committed: write x 2; read x 1
        """, TransactionLevel.Serializable, "internal");

    [Fact]
    public void A_register_that_changes_between_two_reads_is_internal() => Expect("""
        0 [0..10] committed: write x 1
        1 [0..10] committed: read x nothing; read x 1
        """, TransactionLevel.Serializable, "internal");

    [Fact]
    public void A_value_that_was_never_written_is_reported() =>
        Expect("0 [0..10] committed: read x 7", TransactionLevel.Serializable, "unwritten");

    [Fact]
    public void A_read_of_an_aborted_write_is_G1a() => Expect("""
        0 [0..10] aborted: write x 1
        1 [0..10] committed: read x 1
        """, TransactionLevel.Serializable, "G1a");

    [Fact]
    public void A_read_of_an_intermediate_value_is_G1b() => Expect("""
        0 [0..10] committed: write x 1; write x 2
        1 [0..10] committed: read x 1
        """, TransactionLevel.Serializable, "G1b");

    [Fact]
    public void Versions_that_order_two_keys_in_opposite_ways_are_G0() => Expect("""
        0 [0..10] committed: write x 1; write y 1
        1 [0..10] committed: write x 2; write y 2
        2 [0..10] committed: read x 1@1
        3 [0..10] committed: read x 2@2
        2 [20..30] committed: read y 1@4
        3 [20..30] committed: read y 2@3
        """, TransactionLevel.Serializable, "conflicting-versions", "conflicting-versions", "G0");

    [Fact]
    public void Two_transactions_that_read_from_each_other_are_G1c() => Expect("""
        0 [0..10] committed: write x 1; read y 2
        1 [0..10] committed: write y 2; read x 1
        """, TransactionLevel.Serializable, "G1c");

    [Fact]
    public void A_read_of_half_a_transaction_is_G_single() => Expect("""
        0 [0..10] committed: write x 1; write y 2
        1 [0..10] committed: read x 1; read y nothing
        """, TransactionLevel.Serializable, "G-single");

    [Fact]
    public void Two_writes_over_one_value_are_G2_without_versions() => Expect("""
        0 [0..10] committed: write x 1
        1 [0..10] committed: read x 1; write x 2
        2 [0..10] committed: read x 1; write x 3
        """, TransactionLevel.Serializable, "G2");

    [Fact]
    public void Two_writes_over_one_value_are_G_single_with_versions() => Expect("""
        0 [0..10] committed@1: write x 1
        1 [0..10] committed@2: read x 1; write x 2
        2 [0..10] committed@3: read x 1; write x 3
        """, TransactionLevel.Serializable, "G-single");

    [Fact]
    public void Several_writes_over_the_initial_state_are_G2() => Expect("""
        0 [0..10] committed: read x nothing; write x 1
        1 [0..10] committed: read x nothing; write x 2
        2 [0..10] committed: read x nothing; write x 3
        3 [0..10] committed: read x nothing; write x 4
        4 [0..10] committed: read x nothing; write x 5
        5 [0..10] committed: read x nothing; write x 6
        """, TransactionLevel.Serializable, "G2");

    [Fact]
    public void One_write_over_the_initial_state_is_accepted_when_many_read_it() => Expect("""
        0 [0..10] committed: read x nothing; write x 1
        1 [0..10] committed: read x nothing
        2 [0..10] committed: read x nothing
        3 [0..10] committed: read x 1; write x 2
        4 [0..10] committed: write x 3
        5 [0..10] committed: write x 4
        6 [0..10] committed: write x 5
        7 [0..10] committed: write x 6
        """, TransactionLevel.Serializable);

    [Fact]
    public void A_value_with_two_versions_is_reported() => Expect("""
        0 [0..10] committed@1: write x 1
        1 [0..10] committed: read x 1@2
        """, TransactionLevel.Serializable, "conflicting-versions");

    [Fact]
    public void Two_values_with_one_version_are_reported() => Expect("""
        0 [0..10] committed@1: write x 1
        1 [0..10] committed@1: write x 2
        """, TransactionLevel.Serializable, "conflicting-versions");

    [Fact]
    public void The_learned_version_of_an_unknown_transaction_applies_to_all_its_writes() => Expect("""
        0 [0..] unknown: write x 1; write y 1
        1 [0..10] committed@1: write y 2
        2 [0..10] committed@3: read y 1@2; write z 1
        3 [0..10] committed: read z 1@3; read x nothing
        """, TransactionLevel.Serializable, "G-single");

    [Fact]
    public void A_later_write_with_a_lower_version_violates_real_time() => Expect("""
        0 [0..10] committed@2: write x 1
        1 [20..30] committed@1: write x 2
        """, TransactionLevel.LinearizablePerKey, "G0-realtime");

    [Fact]
    public void Reads_that_go_back_in_time_are_found_on_one_key() => Expect("""
        0 [0..10] committed@1: write x 1
        1 [20..90] committed@2: write x 2
        2 [30..40] committed: read x 2@2
        3 [50..60] committed: read x 1@1
        """, TransactionLevel.LinearizablePerKey, "G-single-realtime");

    // Each key alone has a valid order. But reader 1 had ended when writer 2 of the same key began.
    [Fact]
    public void A_write_that_influenced_an_earlier_reader_of_its_key_is_reported() => Expect("""
        0 [0..4] committed: write x 1
        3 [5..50] committed: read y 2; write z 3
        1 [10..20] committed: read x 1; read z 3
        2 [30..40] committed: write x 2; write y 2
        """, TransactionLevel.LinearizablePerKey, "G1c-realtime");

    [Fact]
    public void A_write_that_influenced_an_earlier_writer_of_its_key_is_reported() => Expect("""
        3 [5..50] committed: read y 2; write z 3
        1 [10..20] committed: write x 1; read z 3
        2 [30..40] committed: write x 2; write y 2
        """, TransactionLevel.LinearizablePerKey, "G1c-realtime");

    [Fact]
    public void A_deleted_register_is_read_as_absent() => Expect("""
        0 [0..10] committed@1: write x 1
        1 [20..30] committed@2: delete x
        2 [40..50] committed: read x nothing
        """, TransactionLevel.StrictSerializable);

    [Fact]
    public void A_read_that_misses_a_deletion_is_reported() => Expect("""
        0 [0..10] committed@1: write x 1
        1 [20..30] committed@2: delete x
        2 [40..50] committed: read x nothing
        3 [60..70] committed: read x 1@1
        """, TransactionLevel.LinearizablePerKey, "G-single-realtime");

    [Fact]
    public void A_row_that_a_scan_misses_counts_as_a_missed_write() => Expect("""
        0 [0..10] committed@1: scan a..c {}; write z 1
        1 [0..10] committed@2: scan y..zz {}; write b 1
        """, TransactionLevel.Serializable, "G2");

    [Fact]
    public void A_scan_must_see_writes_of_its_own_transaction() => Expect("""
        0 [0..10] committed@1: write a 1; write d 2; scan a..c {}
        """, TransactionLevel.Serializable, "internal");

    [Fact]
    public void A_scan_must_not_return_rows_outside_of_its_span() => Expect("""
        0 [0..10] committed@1: write d 2
        1 [0..10] committed: scan a..d {d 2@1}
        """, TransactionLevel.Serializable, "internal");
}
