using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Tests.Unit.Transactions;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Ranges;

/// <summary>A scan that several threads read, in any order of their pieces, gives an answer that one thread could give.</summary>
[Long]
public sealed class DividedScanTests
{
    private const int Threads = 4;

    private static readonly KeySpan s_table = TableKeys.Span(7, TableKeys.PrimaryIndex);
    private static readonly HlcTimestamp s_at = new(1_000);
    private static readonly MvccScanLimits s_unlimited = new(int.MaxValue, long.MaxValue);
    private static readonly ColumnRef s_number = new(0, SqlType.BigInt);
    private static readonly ScanFragment s_plain = new([new(1, -1, Datum.Null)]) { InBatches = true, Projects = true };

    private static readonly Fragment s_groups =
        new([SqlType.BigInt]) { Grouping = Fragment.Count.Grouping! with { Keys = [s_number] } };

    private static readonly ScanFragment[] s_fragments =
    [
        s_plain,
        s_plain.With(new([SqlType.BigInt])
        {
            Filter = new Comparison(ComparisonOperator.Less, s_number, new Constant(SqlValue.Int64(3), SqlType.BigInt)),
        })!,
        s_plain.With(s_groups)!,
        s_plain.With(new([SqlType.BigInt]) { Order = [new(s_number, true, false)], TopRows = 7 })!,
    ];

    private readonly MvccReader _reader = new();

    public static TheoryData<string> Shapes => ["numbers", "random", "texts", "tenants", "squares"];

    [Theory]
    [MemberData(nameof(Shapes))]
    public void The_answer_is_that_of_one_thread_for_the_same_keys(string shape)
    {
        var chance = new Prng(73);
        var keys = KeysOf(shape, 700);
        var storage = Store(keys, chance);
        for (var round = 0; round < 300; round++)
        {
            var fragment = s_fragments[round % s_fragments.Length] with
            {
                Within = chance.Chance(0.3) ? [.. keys.Where(_ => chance.Chance(0.3)).Select(KeySpan.Of)] : [],
                SkippedMax = chance.Chance(0.2) ? 1 + chance.Below(500) : int.MaxValue,
            };
            var limits = chance.Chance(0.5) ? s_unlimited : new(1 + chance.Below(300), 100 + chance.Below(6_000));
            var divided = ScanOf(s_table, fragment, limits);
            Divide(storage, divided, pieceWork: 1 + chance.Below(40), chance);

            var alone = ScanOf(divided.Read, fragment with { SkippedMax = int.MaxValue }, s_unlimited);
            _reader.Continue(storage, alone, int.MaxValue);
            var (expected, actual) = (AnswerOf(alone), AnswerOf(divided));
            Assert.Equal(Describe(expected), Describe(actual));
            Assert.InRange(actual.Result!.UnchangedSince.Value, expected.Result!.UnchangedSince.Value, s_at.Value);
            Assert.InRange(actual.Result.Batches.Sum(static batch => batch.Count), 0, 3L * limits.RowsMax);
            Assert.True(divided.Rest.IsEmpty || limits != s_unlimited || fragment.SkippedMax != int.MaxValue);
        }
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Four_threads_need_less_than_half_the_time(string shape)
    {
        const int PieceWork = 200;
        var storage = Store(KeysOf(shape, 40_000), new(1));
        var scan = ScanOf(s_table, s_plain.With(s_groups)!, s_unlimited);

        var time = Divide(storage, scan, PieceWork, chance: null);
        TestContext.Current.TestOutputHelper!.WriteLine($"{time} of {scan.Work}");
        Assert.True(scan.Rest.IsEmpty);
        Assert.InRange(time, scan.Work / Threads, scan.Work / 2);
    }

    [Fact]
    public void A_scan_whose_parts_would_each_build_an_automaton_is_not_divided()
    {
        var storage = new SortedReader();
        KeysOf("numbers", 300).ForEach(key => Put(storage, key, s_at, Datum.FromString("x")));
        Assert.Equal([true, false], [FitsWith("~~"), FitsWith("~")]);

        bool FitsWith(string symbol)
        {
            var matches = FunctionCatalog.BuiltIn.Find(symbol).OfType<ScalarFunction>().First(one => one.Parameters[0] == SqlType.Text);
            ImmutableArray<Expression> arguments = [new ColumnRef(0, SqlType.Text), new Constant(SqlValue.Text("y"), SqlType.Text)];
            var filter = new Call(matches, arguments, SqlType.Boolean);
            var scan = ScanOf(s_table, s_plain.With(new([SqlType.Text]) { Filter = filter })!, s_unlimited);
            _reader.Continue(storage, scan, 20);
            return DividedScan.Fits(scan);
        }
    }

    [Fact]
    public void Groups_take_no_row_after_one_that_was_returned()
    {
        var (keys, storage) = (KeysOf("numbers", 300), new SortedReader());
        foreach (var (index, key) in keys.Index())
        {
            Put(storage, key, s_at, Datum.FromString(new('x', index == 150 ? 5_000 : 1)));
        }

        var grouping = s_groups.Grouping! with { Keys = [new ColumnRef(0, SqlType.Text)] };
        var scan = ScanOf(s_table, s_plain.With(new([SqlType.Text]) { Grouping = grouping })!, s_unlimited);
        Divide(storage, scan, pieceWork: 10, chance: null);

        var answer = AnswerOf(scan);
        Assert.Equal(150, Assert.Single(grouping.Decode(answer.Result!.Groups)).States[0].Count);
        Assert.Equal(keys[150..].TakeWhile(scan.Read.Contains), answer.Rows.Select(static row => row.Key));
        Assert.NotEmpty(answer.Rows);
    }

    private static List<Key> KeysOf(string shape, int count)
    {
        var chance = new Prng(5);
        return [.. Enumerable.Range(0, count).Select(i => TableKeys.Row(7, TableKeys.PrimaryIndex, ValuesOf(i))).Order()];

        Datum[] ValuesOf(long i) => shape switch
        {
            "numbers" => [Datum.FromInt64(i)],
            "random" => [Datum.FromInt64((long)chance.NextUInt64())],
            "texts" => [Datum.FromString($"https://example.com/users/{i}")],
            "tenants" => [Datum.FromInt64(i % 7), Datum.FromInt64(i)],
            _ => [Datum.FromInt64(i * i)],
        };
    }

    // Some rows are deleted, and some have a version that the scan must not see.
    private static SortedReader Store(List<Key> keys, Prng chance)
    {
        var storage = new SortedReader();
        foreach (var key in keys)
        {
            if (chance.Chance(0.1))
            {
                Put(storage, key, new(s_at.Value + 1), Datum.FromInt64(0));
            }

            Put(storage, key, new(1 + (ulong)chance.Below(1_000)), chance.Chance(0.1) ? null : Datum.FromInt64(chance.Below(20)));
        }

        return storage;
    }

    private static void Put(SortedReader storage, Key key, HlcTimestamp at, Datum? column)
    {
        var (stored, value) = (new CodecWriter(), new CodecWriter());
        MvccKey.Encode(stored, key, at);
        MvccValue.Encode(value, RowCodec.Encode([new(1, column ?? Datum.Null)]));
        storage.Put(stored.Written, column is null ? MvccValue.EncodedTombstone : value.Written);
    }

    private static RowScan ScanOf(KeySpan span, ScanFragment fragment, MvccScanLimits limits) =>
        new(span, s_at, isReverse: false, limits) { Selector = new FragmentSelector(fragment, s_at, limits), Within = fragment.Within };

    private static RangeOutcome.Scanned AnswerOf(RowScan scan) => (RangeOutcome.Scanned)ScanAnswers.Of(scan, scan.Whole, false, new(1));

    private static string Describe(RangeOutcome.Scanned answer) => string.Join(
        ' ',
        answer.Rows.Concat(answer.Result!.Batches.SelectMany(static batch => batch.ToRows()))
            .Select(static row => $"{row.Key}={Convert.ToHexString(row.Value!)}")
            .Concat([Convert.ToHexString(answer.Result.Groups ?? []), $"{answer.Result.Skipped}"]));

    private static long Divide(SortedReader storage, RowScan scan, int pieceWork, Prng? chance)
    {
        using var cursor = new MvccReader().OpenCursor(storage, s_table);
        return new Readers(cursor, pieceWork, chance).Run(scan);
    }

    // Without chance, a piece takes as long as its work.
    private sealed class Readers(IOrderedCursor cursor, int pieceWork, Prng? chance)
    {
        private readonly MvccReader _reader = new();
        private readonly PriorityQueue<Action, long> _running = new();
        private long _now;

        // Returns the time of the whole scan.
        public long Run(RowScan scan)
        {
            Continue(scan);
            (var stride, _now) = (Continue(scan), scan.Work);
            if (DividedScan.Fits(scan))
            {
                var divided = new DividedScan(scan, stride, pieceWork, Threads);
                for (BeginAll(divided); _running.TryDequeue(out var end, out var time); BeginAll(divided))
                {
                    _now = time;
                    end();
                }
            }

            return _now;
        }

        private void BeginAll(DividedScan scan)
        {
            if (scan.BeginAbsorbing() is { } read)
            {
                scan.Absorb(read);
                _running.Enqueue(scan.EndAbsorbing, _now + (chance?.Below(100) ?? 0));
            }

            while (_running.Count < Threads && scan.BeginPart() is { } part)
            {
                Read(scan, part);
            }
        }

        private void Read(DividedScan scan, ScanShare part)
        {
            var stride = Continue(part.Scan!);
            _running.Enqueue(End, _now + (chance?.Below(100) ?? stride.Work));

            void End()
            {
                if (scan.Continues(part, stride))
                {
                    Read(scan, part);
                    return;
                }

                scan.EndPart(part, stride);
            }
        }

        private KeyStride Continue(RowScan scan)
        {
            var (from, work) = (scan.Rest.Start, scan.Work);
            _reader.Continue(cursor, scan, pieceWork);
            return KeyStride.Of(new(from, scan.Rest.Start), scan.Work - work);
        }
    }
}
