using System.Buffers.Binary;
using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>A time in which a zone has one offset east of Greenwich, and one abbreviation.</summary>
public readonly record struct ZonePeriod(int OffsetSeconds, string Abbreviation);

/// <summary>
/// The offsets of one time zone, from a file of the tz database (RFC 9636). SQL and imports both use it, so they get the same instants.
/// <see cref="TimeZoneInfo"/> is not exact enough: it rounds offsets to minutes, and misplaces recurring changes whose time is not between
/// 0:00 and 24:00, such as those of Santiago and Jerusalem.
/// </summary>
public sealed class ZoneRules
{
    private const int HeaderBytes = 44;
    private const int TypeBytes = 6;

    private readonly long[] _changes;

    // The period before each change, and the one after the last.
    private readonly ZonePeriod[] _periods;
    private readonly PosixZone? _recurrence;

    private ZoneRules(string name, long[] changes, ZonePeriod[] periods, PosixZone? recurrence)
    {
        (Name, _changes, _periods, _recurrence) = (name, changes, periods, recurrence is { HasSummer: true } ? recurrence : null);
        IsFixed = _recurrence is null && Array.TrueForAll(periods, period => period.OffsetSeconds == periods[0].OffsetSeconds);
    }

    /// <summary>The name in its usual letter case.</summary>
    public string Name { get; }

    /// <summary>True if the zone has had only one offset.</summary>
    public bool IsFixed { get; }

    /// <summary>Returns null unless the text is a rule of POSIX.</summary>
    public static ZoneRules? OfPosix(string text) =>
        text.Length <= PosixZone.LengthMax && text.ToUpperInvariant() is var name && PosixZone.Read(name) is { } rule
            ? new(name, [], [rule.Standard], rule)
            : null;

    /// <summary>Returns null for a file of another kind, a damaged one, and one with rules that this class does not know.</summary>
    public static ZoneRules? Read(string name, ReadOnlySpan<byte> file)
    {
        // The first block has times of 32 bits, for old readers.
        var first = BlockBytes(file, timeBytes: 4);
        file = file[first..];
        var second = BlockBytes(file, timeBytes: 8);
        if (second == 0 || Count(file, 2) > 0 || Count(file, 4) is 0 or > byte.MaxValue + 1)
        {
            return null;
        }

        var changes = new long[Count(file, 3)];
        var types = ReadTypes(file[(HeaderBytes + (9 * changes.Length))..], (int)Count(file, 4), (int)Count(file, 5));
        var periods = new ZonePeriod[changes.Length + 1];
        periods[0] = types[0];
        for (var i = 0; i < changes.Length; i++)
        {
            var type = file[HeaderBytes + (8 * changes.Length) + i];
            if (type >= types.Length)
            {
                return null;
            }

            (changes[i], periods[i + 1]) = (BinaryPrimitives.ReadInt64BigEndian(file[(HeaderBytes + (8 * i))..]), types[type]);
        }

        var footer = Encoding.ASCII.GetString(file[second..]).Trim();
        return !footer.Contains(',') ? new(name, changes, periods, null)
            : PosixZone.Read(footer) is { } recurrence ? new(name, changes, periods, recurrence)
            : null;
    }

    /// <summary>Returns the offset and the abbreviation at an instant.</summary>
    public ZonePeriod PeriodAt(long unixSeconds) => ChangesUntil(unixSeconds) is var passed && passed == _changes.Length
        && _recurrence is not null ? _recurrence.PeriodAt(unixSeconds) : _periods[passed];

    /// <summary>Returns the offset that an abbreviation had last, or else the first that it will have; null if it never has one.</summary>
    public int? OffsetOf(string abbreviation, long unixSeconds)
    {
        var passed = ChangesUntil(unixSeconds);
        var found = Array.FindLastIndex(_periods, passed, HasIt) is >= 0 and var last ? last : Array.FindIndex(_periods, passed, HasIt);
        return found < 0 ? null : _periods[found].OffsetSeconds;

        bool HasIt(ZonePeriod period) => period.Abbreviation == abbreviation;
    }

    private static ZonePeriod[] ReadTypes(ReadOnlySpan<byte> block, int count, int nameBytes)
    {
        var types = new ZonePeriod[count];
        var names = block.Slice(TypeBytes * count, nameBytes);
        for (var i = 0; i < count; i++)
        {
            var type = block.Slice(TypeBytes * i, TypeBytes);
            var name = names[Math.Min(type[^1], names.Length)..];
            types[i] = new(BinaryPrimitives.ReadInt32BigEndian(type), Encoding.ASCII.GetString(name[..Math.Max(0, name.IndexOf((byte)0))]));
        }

        return types;
    }

    // The header counts two kinds of flags, leap seconds, changes, types and the characters of names.
    private static long Count(ReadOnlySpan<byte> block, int index) => BinaryPrimitives.ReadUInt32BigEndian(block[(20 + (4 * index))..]);

    private static int BlockBytes(ReadOnlySpan<byte> block, int timeBytes)
    {
        if (block.Length < HeaderBytes || !block.StartsWith("TZif"u8))
        {
            return 0;
        }

        var bytes = HeaderBytes + Count(block, 0) + Count(block, 1) + (Count(block, 2) * (timeBytes + 4))
            + (Count(block, 3) * (timeBytes + 1)) + (Count(block, 4) * TypeBytes) + Count(block, 5);
        return bytes <= block.Length ? (int)bytes : 0;
    }

    private int ChangesUntil(long unixSeconds) => Array.BinarySearch(_changes, unixSeconds) is var index && index >= 0 ? index + 1 : ~index;
}
