using FsCheck;
using FsCheck.Fluent;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

/// <summary>Compares the intent table with a plain list, over random steps.</summary>
public sealed class IntentTableTests
{
    private const int Keys = 5;
    private const int Ids = 3;
    private const int Times = 6;

    [Fact]
    public void The_intent_table_agrees_with_a_list() => Prop.ForAll(
        ArbMap.Default.ArbFor<uint[]>(),
        steps =>
        {
            var (table, model) = (new IntentTable(), new List<Intent>());
            foreach (var step in steps)
            {
                Apply(step, table, model);
                AssertSame(table, model);
            }
        }).Check(Properties.Cases(500).WithEndSize(40));

    [Fact]
    public void Only_intents_of_the_given_span_are_loaded()
    {
        for (var seed = 0UL; seed < 200; seed++)
        {
            var chance = new Prng(seed);
            var (storage, buffer) = (new SortedReader(), new CodecWriter());
            var model = new List<Intent>();
            var span = Draw.Span(chance);
            foreach (var key in Enumerable.Range(0, 12).Select(_ => Draw.Key(chance)).Distinct())
            {
                var intent = new Intent(key, Tag(chance.Below(Ids)), new(1 + (ulong)chance.Below(Times)), [1], chance.Chance(0.3));
                IntentKey.Encode(buffer, intent);
                var at = buffer.ToArray();
                buffer.Clear();
                intent.Write(buffer);
                storage.Put(at, buffer.Written);
                if (span.Contains(key))
                {
                    model.Add(intent);
                }
            }

            var table = new IntentTable();
            table.Load(storage, span, default);
            Assert.Equal(Sorted(model).Select(Text), table.All.Select(Text));
        }
    }

    [Fact]
    public void A_transaction_is_known_since_its_first_intent()
    {
        var (table, now) = (new IntentTable(), new MonoTime(100));
        table.Put(new(new([1]), Tag(0), new(5), [1]), new(10));
        table.Put(new(new([2]), Tag(0), new(5), [1]), new(20));
        Assert.Equal((new(10), now), (table.Since(Tag(0).Id, now), table.Since(Tag(1).Id, now)));
        Assert.True(table.TryRemove(new([1]), Tag(0).Id, out _) && table.TryRemove(new([2]), Tag(0).Id, out _));
        Assert.Equal(now, table.Since(Tag(0).Id, now));
    }

    private static void Apply(uint step, IntentTable table, List<Intent> model)
    {
        var (key, id) = (new Key([(byte)(step / 8 % Keys)]), (int)(step / 64 % Ids));
        switch (step % 8)
        {
            case 6:
                table.DropFrom(key);
                model.RemoveAll(intent => intent.Key >= key);
                break;
            case 4 or 5 or 7:
                var there = model.Find(intent => intent.Key == key && intent.By.Id == Tag(id).Id);
                Assert.Equal(there is not null, table.TryRemove(key, Tag(id).Id, out var removed));
                Assert.True(there is null || ReferenceEquals(there, removed));
                model.RemoveAll(intent => ReferenceEquals(intent, there));
                break;
            case 3:
                // A key with an intent has no shared locks.
                if (!model.Exists(intent => intent.Key == key && !intent.IsSharedLock))
                {
                    var sharedLock = new Intent(key, Tag(id), new(1 + (step / 512 % Times)), null, IsSharedLock: true);
                    table.Put(sharedLock, default);
                    model.RemoveAll(intent => intent.Key == key && intent.By.Id == Tag(id).Id);
                    model.Add(sharedLock);
                }

                break;
            default:
                if (!model.Exists(intent => intent.Key == key && intent.IsSharedLock))
                {
                    var put = new Intent(
                        key, Tag(id), new(1 + (step / 512 % Times)), step / 4096 % 4 == 0 ? null : new byte[step / 4096 % 4]);
                    table.Put(put, default);
                    model.RemoveAll(intent => intent.Key == key);
                    model.Add(put);
                }

                break;
        }
    }

    private static void AssertSame(IntentTable table, List<Intent> model)
    {
        Assert.Equal(model.Count, table.Count);
        Assert.Equal(model.Sum(intent => intent.Key.Length + (intent.Value?.Length ?? 0)), table.Bytes);
        Intent[] intents = [.. model.Where(intent => !intent.IsSharedLock).OrderBy(intent => intent.Key)];
        Assert.Equal(model.Count - intents.Length, table.Holds);
        Assert.Equal(intents.Select(intent => intent.Timestamp).DefaultIfEmpty(HlcTimestamp.Max).Min(), table.Earliest);
        Assert.Equal(Sorted(model).Select(Text), table.All.Select(Text));
        for (var id = 0; id < Ids; id++)
        {
            // The keys are in the order in which their intents were written. A rewritten intent moves to the end.
            Assert.Equal(model.Where(intent => intent.By.Id == Tag(id).Id).Select(intent => intent.Key), table.Of(Tag(id).Id));
        }

        for (byte key = 0; key < Keys; key++)
        {
            Assert.Equal(Array.Exists(intents, intent => intent.Key == new Key([key])), table.TryGet(new([key]), out var found));
            Assert.True(found is null || found.Key == new Key([key]));
            AssertSameAgainst(new([key]), table, model);
            var before = intents.LastOrDefault(intent => intent.Key <= new Key([key]));
            var behind = intents.FirstOrDefault(intent => intent.Key > new Key([key]));
            var free = new KeySpan(before?.Key.Successor ?? new([0]), behind?.Key ?? new([Keys]));
            Assert.Equal(found is null ? free : default, table.FreeAround(new([key]), new(new([0]), new([Keys]))));
        }

        for (var at = 0UL; at <= Times + 1; at++)
        {
            var locked = Array.FindAll(intents, intent => intent.Timestamp <= new HlcTimestamp(at));
            var held = Sorted(model).Where(intent => intent.IsSharedLock && intent.Timestamp <= new HlcTimestamp(at));
            var inOrder = locked.DistinctBy(intent => (intent.Timestamp, intent.By.Id)).OrderBy(intent => (intent.Timestamp, intent.By.Id));
            Assert.Equal(inOrder.Concat(held).Select(intent => (intent.Timestamp, intent.By)), table.LockedBefore(new(at)));
            for (byte start = 0; start < Keys; start++)
            {
                var span = new KeySpan(new([start]), new([(byte)(start + 2)]));
                Assert.Equal(locked.FirstOrDefault(intent => span.Contains(intent.Key)), table.FirstLocked(span, new(at)));
            }
        }

        for (byte start = 0; start < Keys; start++)
        {
            foreach (var span in (KeySpan[])[new(new([start]), new([Keys])), new(Key.Min, new([start])), KeySpan.Of(new([start]))])
            {
                Assert.Equal(intents.Where(intent => span.Contains(intent.Key)).Select(Text), table.In(span).Select(Text));
            }
        }
    }

    // A writer waits for all other locks of a key, and a shared lock only for intents.
    private static void AssertSameAgainst(Key key, IntentTable table, List<Intent> model)
    {
        for (var id = 0; id < Ids; id++)
        {
            var others = model.Where(intent => intent.Key == key && intent.By.Id != Tag(id).Id).ToArray();
            Assert.Equal(others.FirstOrDefault(), table.Against(key, Tag(id).Id, isShared: false));
            Assert.Equal(others.FirstOrDefault(intent => !intent.IsSharedLock), table.Against(key, Tag(id).Id, isShared: true));
            Assert.Equal(
                model.Find(intent => intent.Key == key && intent.By.Id == Tag(id).Id), table.Find(key, Tag(id).Id));
        }
    }

    // Returns intents first and then shared locks, each sorted by key.
    private static IEnumerable<Intent> Sorted(List<Intent> model) =>
        model.OrderBy(intent => intent.IsSharedLock).ThenBy(intent => intent.Key);

    private static TransactionTag Tag(int id) => new(new(0, (ulong)id), new([9]), new(1), new(1));

    private static string Text(Intent intent) => $"{intent.Key} {intent.By.Id} {intent.Timestamp} {intent.Value?.Length}";
}
