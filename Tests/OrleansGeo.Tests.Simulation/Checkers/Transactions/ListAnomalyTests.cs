using OrleansGeo.Simulation.Checkers;
using OrleansGeo.Simulation.Checkers.Transactions;

namespace OrleansGeo.Tests.Simulation.Checkers.Transactions;

/// <summary>One history of lists for every anomaly, and correct histories.</summary>
public sealed class ListAnomalyTests
{
    [Fact]
    public void Sequential_transactions_are_accepted() => Expect("""
        0 [0..10] committed: append x 1; append y 1
        1 [20..30] committed: read x [1]; append x 2; read x [1 2]
        0 [40..50] committed: read x [1 2]; read y [1]
        2 [60..70] aborted: append x 3
        2 [80..] unknown: append x 4
        """, TransactionLevel.StrictSerializable);

    [Fact]
    public void A_transaction_that_does_not_see_its_own_append_is_internal() =>
        Expect("0 [0..10] committed: append x 1; read x []", TransactionLevel.Serializable, "internal");

    [Fact]
    public void A_list_that_changes_between_two_reads_is_internal() => Expect("""
        0 [0..10] committed: append x 1
        1 [0..10] committed: read x []; read x [1]
        """, TransactionLevel.Serializable, "internal");

    [Fact]
    public void An_own_append_that_is_read_before_it_happened_is_internal() =>
        Expect("0 [0..10] committed: read x [1]; append x 1", TransactionLevel.Serializable, "internal");

    [Fact]
    public void An_element_that_was_never_appended_is_reported() =>
        Expect("0 [0..10] committed: read x [7]", TransactionLevel.Serializable, "unwritten");

    [Fact]
    public void An_element_that_is_read_twice_is_reported() => Expect("""
        0 [0..10] committed: append x 1
        1 [0..10] committed: read x [1 1]
        """, TransactionLevel.Serializable, "duplicate-element");

    [Fact]
    public void Two_reads_with_incompatible_orders_are_reported() => Expect("""
        0 [0..10] committed: append x 1
        1 [0..10] committed: append x 2
        2 [0..10] committed: read x [1 2]
        3 [0..10] committed: read x [2 1]
        """, TransactionLevel.Serializable, "incompatible-order");

    [Theory]
    [InlineData("2 1")]
    [InlineData("2")]
    public void Appends_of_one_transaction_in_the_wrong_order_are_reported(string elements) => Expect(
        $"""
        0 [0..10] committed: append x 1; append x 2
        1 [0..10] committed: append x 3
        2 [0..10] committed: read x [{elements} 3]
        """, TransactionLevel.Serializable, "incompatible-order");

    [Fact]
    public void An_acknowledged_append_that_later_reads_miss_is_lost() => Expect("""
        0 [0..10] committed: append x 1
        1 [20..30] committed: read x []
        """, TransactionLevel.LinearizablePerKey, "lost-append", "G-single-realtime");

    [Fact]
    public void An_append_that_is_still_running_is_not_lost() => Expect("""
        0 [0..25] committed: append x 1
        1 [20..30] committed: read x []
        """, TransactionLevel.StrictSerializable);

    [Fact]
    public void A_read_of_an_aborted_append_is_G1a() => Expect("""
        0 [0..10] aborted: append x 1
        1 [0..10] committed: read x [1]
        """, TransactionLevel.Serializable, "G1a");

    [Fact]
    public void A_read_of_an_intermediate_list_is_G1b() => Expect("""
        0 [0..10] committed: append x 1; append x 2
        1 [0..10] committed: read x [1]
        2 [0..10] committed: read x [1 2]
        """, TransactionLevel.Serializable, "G1b", "G-single");

    [Fact]
    public void Two_transactions_that_append_in_opposite_orders_are_G0() => Expect("""
        0 [0..10] committed: append x 1; append y 1
        1 [0..10] committed: append x 2; append y 2
        2 [0..10] committed: read x [1 2]
        3 [0..10] committed: read y [2 1]
        """, TransactionLevel.Serializable, "G0");

    [Fact]
    public void Appends_in_opposite_orders_are_G0_when_one_of_each_was_read() => Expect("""
        0 [0..10] committed: append x 1; append y 1
        1 [0..10] committed: append x 2; append y 2
        2 [0..10] committed: read x [1]
        3 [0..10] committed: read y [2]
        """, TransactionLevel.Serializable, "G0");

    [Fact]
    public void Two_transactions_that_read_from_each_other_are_G1c() => Expect("""
        0 [0..10] committed: append x 1; read y [1]
        1 [0..10] committed: append y 1; read x [1]
        """, TransactionLevel.Serializable, "G1c");

    [Fact]
    public void A_read_of_half_a_transaction_is_G_single() => Expect("""
        0 [0..10] committed: append x 1; append y 1
        1 [0..10] committed: read x [1]; read y []
        """, TransactionLevel.Serializable, "G-single");

    [Fact]
    public void Two_ordered_appends_to_the_same_state_are_G_single() => Expect("""
        0 [0..10] committed: read x []; append x 1
        1 [0..10] committed: read x []; append x 2
        2 [0..10] committed: read x [1 2]
        """, TransactionLevel.Serializable, "G-single");

    [Fact]
    public void Two_unread_appends_to_the_same_state_are_G2() => Expect("""
        0 [0..10] committed: read x []; append x 1
        1 [0..10] committed: read x []; append x 2
        """, TransactionLevel.Serializable, "G2");

    [Fact]
    public void Two_transactions_that_miss_each_other_are_G2() => Expect("""
        0 [0..10] committed: read x []; append y 1
        1 [0..10] committed: read y []; append x 1
        2 [20..30] committed: read x [1]; read y [1]
        """, TransactionLevel.Serializable, "G2");

    [Fact]
    public void A_client_that_misses_its_own_append_violates_its_session() => Expect(
        """
        0 [0..10] committed: append x 1
        0 [20..30] committed: read x []
        1 [40..50] committed: read x [1]
        """, TransactionLevel.Serializable, true, "G-single-process");

    [Fact]
    public void A_client_may_miss_its_own_append_without_session_and_time_order() => Expect("""
        0 [0..10] committed: append x 1
        0 [20..30] committed: read x []
        1 [40..50] committed: read x [1]
        """, TransactionLevel.Serializable);

    [Fact]
    public void An_unknown_append_may_take_effect_after_later_transactions_of_its_client() => Expect(
        """
        0 [0..10] unknown: append x 1
        0 [20..30] committed: read x []
        1 [40..50] committed: read x [1]
        """, TransactionLevel.StrictSerializable, true);

    [Fact]
    public void A_later_read_of_an_older_state_violates_real_time() => Expect("""
        0 [0..10] committed: append x 1
        1 [20..30] committed: read x []
        2 [40..50] committed: read x [1]
        """, TransactionLevel.LinearizablePerKey, "G-single-realtime");

    [Fact]
    public void A_later_append_ordered_before_an_older_one_violates_real_time() => Expect("""
        0 [0..10] committed: append x 1
        1 [20..30] committed: append x 2
        2 [40..50] committed: read x [2 1]
        """, TransactionLevel.LinearizablePerKey, "G0-realtime");

    [Fact]
    public void A_read_of_an_append_that_has_not_begun_violates_real_time() => Expect("""
        1 [0..10] committed: read x [1]
        0 [20..30] committed: append x 1
        """, TransactionLevel.LinearizablePerKey, "G1c-realtime");

    [Fact]
    public void Reads_that_go_back_in_time_are_found_on_one_key() => Expect("""
        0 [0..100] committed: append x 1
        1 [10..20] committed: read x [1]
        2 [30..40] committed: read x []
        """, TransactionLevel.LinearizablePerKey, "G-single-realtime");

    // Readers 1 and 2 share only a key that both read. Nothing says which of them read the other keys first.
    [Fact]
    public void Readers_of_an_unwritten_key_do_not_order_other_keys()
    {
        const string Text = """
            0 [0..100] committed: append a 1
            1 [10..20] committed: read k []; read a [1]
            2 [30..40] committed: read k []; read b []
            3 [50..60] committed: append b 1
            4 [5..90] committed: read b [1]; read a []
            """;
        Expect(Text, TransactionLevel.LinearizablePerKey);
        Expect(Text, TransactionLevel.StrictSerializable, "G-single-realtime");
    }

    [Fact]
    public void Two_missed_writes_and_a_real_time_order_are_G2_realtime() => Expect("""
        0 [0..100] committed: read x []; append y 1
        1 [10..20] committed: append x 1
        2 [30..40] committed: read y []
        """, TransactionLevel.StrictSerializable, "G2-realtime");

    [Fact]
    public void A_missed_earlier_write_of_another_key_violates_only_strict_serializability()
    {
        const string Text = """
            0 [0..10] committed: append x 1
            1 [20..30] committed: append y 1
            2 [5..40] committed: read x []; read y [1]
            """;
        Expect(Text, TransactionLevel.LinearizablePerKey);
        Expect(Text, TransactionLevel.StrictSerializable, "G-single-realtime");
    }

    [Fact]
    public void An_unknown_transaction_that_was_read_must_be_visible_completely() => Expect("""
        0 [0..] unknown: append x 1; append y 1
        1 [0..10] committed: read x [1]; read y []
        """, TransactionLevel.Serializable, "G-single");

    [Fact]
    public void Reads_of_an_unknown_transaction_count_when_its_append_was_read() => Expect("""
        0 [0..10] unknown: read y [1]; append x 1
        1 [0..10] committed: read x [1]; append y 1
        """, TransactionLevel.Serializable, "G1c");

    [Fact]
    public void An_unknown_transaction_that_was_not_read_adds_no_constraint() => Expect("""
        0 [0..10] unknown: read y []; append x 1
        1 [0..10] committed: read x []; append y 1
        2 [20..30] committed: read x []; read y [1]
        """, TransactionLevel.StrictSerializable);

    [Fact]
    public void A_scan_without_a_key_counts_as_a_read_of_its_absence()
    {
        const string Text = """
            0 [0..10] committed: scan a..c {}; append z 1
            1 [0..10] committed: append b 1; read z []
            2 [20..30] committed: read z [1]; scan a..c {b [1]}
            """;
        Expect(Text, TransactionLevel.Serializable, "G2");
        var explanation = Check(Text, TransactionLevel.Serializable, false)[0].Explanation;
        Assert.Contains("T0 scanned 'b' in its first state", explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void An_element_appended_twice_is_an_error_of_the_test() => Expect("""
        0 [0..10] committed: append x 1
        1 [0..10] committed: append x 1
        """, TransactionLevel.Serializable, "the test is wrong");

    [Fact]
    public void Concurrent_transactions_of_one_client_are_an_error_of_the_test() => Expect("""
        0 [0..10] committed: append x 1
        0 [5..15] committed: append x 2
        """, TransactionLevel.Serializable, "the test is wrong");

    [Fact]
    public void Using_a_key_as_list_and_register_is_an_error_of_the_test() =>
        Expect("0 [0..10] committed: append x 1; write x 2", TransactionLevel.Serializable, "the test is wrong");

    [Fact]
    public void A_cycle_explains_each_of_its_dependencies()
    {
        var anomaly = Check(
            """
            0 [0..10] committed: append x 1
            2 [15..18] committed: append x 2
            1 [20..30] committed: read x [1]
            3 [40..50] committed: read x [1 2]
            """, TransactionLevel.StrictSerializable, false)[0];
        const string Whole = """
            G-single-realtime: each of these came before the next, and the last before the first:
              T1 client 2 [15..18us] committed: append x 2
              T2 client 1 [20..30us] committed: read x [1]
            T1 before T2 (realtime): it had returned at 18us when T2 began at 20us
            T2 before T1 (rw): T2 read 'x' with '1' and not yet '2', which T1 put there
            """;
        Assert.Equal(Whole, anomaly.ToString(), ignoreLineEndingDifferences: true);
    }

    internal static void Expect(string text, TransactionLevel level, params string[] names) => Expect(text, level, false, names);

    internal static void Expect(string text, TransactionLevel level, bool sessions, params string[] names)
    {
        var anomalies = Check(text, level, sessions);
        Assert.True(
            names.SequenceEqual(anomalies.Select(anomaly => anomaly.Name)),
            $"expected [{string.Join(", ", names)}], found {anomalies.Count}:\n{string.Join('\n', anomalies)}");
    }

    private static IReadOnlyList<Anomaly> Check(string text, TransactionLevel level, bool sessions) =>
        SerializabilityChecker.Check(TransactionTranscript.Parse(text), new(level, sessions)).Anomalies;
}
