using System.Runtime.CompilerServices;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Changes;

/// <summary>
/// The page that a reader of a change feed is being sent. It counts against the memory of the node, and only once if readers share it.
/// </summary>
internal sealed class HeldPage(NodeMemory memory, object? caller) : IDisposable
{
    // The objects of a change, its cursor, and its event without the rows.
    private const int ChangeBytes = 600;
    private const int ValueBytes = 64;

    // A string with two bytes for each character, and its text in the event.
    private const int Copies = 3;

    private static readonly ConditionalWeakTable<ChangePage, Readers> s_readers = [];

    private Readers? _readers;

    /// <summary>The page; null before the first one, and after a refusal.</summary>
    public ChangePage? Page { get; private set; }

    /// <summary>Releases the previous page, and holds the next one. Returns the error of its read, or that it does not fit.</summary>
    public GeoError? Replace(GeoResult<ChangePage> read)
    {
        Dispose();
        if (read.Value is { Changes.IsEmpty: false } page)
        {
            var readers = s_readers.GetOrCreateValue(page);
            if (readers.Add(page, memory, caller) is { } refusal)
            {
                return refusal;
            }

            _readers = readers;
        }

        Page = read.Value;
        return read.Error;
    }

    public void Dispose()
    {
        _readers?.Remove();
        (_readers, Page) = (null, null);
    }

    private static long SizeOf(ChangePage page) =>
        page.Changes.Sum(static change => ChangeBytes + change.Key.Sum(SizeOf) + SizeOf(change.Row) + SizeOf(change.Before));

    private static long SizeOf(Row? row) => row?.Values.Sum(static column => SizeOf(column.Value)) ?? 0;

    private static long SizeOf(Datum value) => ValueBytes + (Copies * value.Type switch
    {
        DatumType.String => (long)value.AsString().Length,
        DatumType.Json => value.AsJson().Length,
        DatumType.Bytes => value.AsBytes().Length,
        _ => 0,
    });

    private sealed class Readers
    {
        private readonly Lock _lock = new();
        private MemoryShare? _share;
        private int _count;

        public GeoError? Add(ChangePage page, NodeMemory memory, object? caller)
        {
            lock (_lock)
            {
                if (_count == 0 && (_share = memory.OpenBrief(caller)).Set(SizeOf(page), isLasting: true) is { } refusal)
                {
                    return refusal;
                }

                _count++;
                return null;
            }
        }

        public void Remove()
        {
            lock (_lock)
            {
                if (--_count == 0)
                {
                    _share!.Dispose();
                }
            }
        }
    }
}
