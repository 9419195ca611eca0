using System.Buffers.Binary;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>
/// The offsets of one time zone, from a file of the tz database (RFC 9636). <see cref="TimeZoneInfo"/> does not serve: it rounds offsets to
/// minutes, and misplaces recurring changes whose time is not between 0:00 and 24:00, such as those of Santiago and Jerusalem.
/// </summary>
internal sealed class ZoneRules
{
    private const int HeaderBytes = 44;
    private const int TypeBytes = 6;
    private const int SecondsPerDay = 86_400;

    private readonly long[] _changes;

    // The offset before each change, and the one after the last.
    private readonly int[] _offsets;
    private readonly Recurrence? _recurrence;

    private ZoneRules(long[] changes, int[] offsets, Recurrence? recurrence) =>
        (_changes, _offsets, _recurrence) = (changes, offsets, recurrence);

    /// <summary>Returns null for a file of another kind, a damaged one, and one with rules that this class does not know.</summary>
    public static ZoneRules? Read(ReadOnlySpan<byte> file)
    {
        // The first block has times of 32 bits, for old readers.
        var first = BlockBytes(file, timeBytes: 4);
        file = file[first..];
        var second = BlockBytes(file, timeBytes: 8);
        if (second == 0 || Count(file, 2) > 0 || Count(file, 4) == 0)
        {
            return null;
        }

        var changes = new long[Count(file, 3)];
        var offsets = new int[changes.Length + 1];
        var types = file.Slice(HeaderBytes + (9 * changes.Length), TypeBytes * (int)Count(file, 4));
        offsets[0] = BinaryPrimitives.ReadInt32BigEndian(types);
        for (var i = 0; i < changes.Length; i++)
        {
            var type = TypeBytes * file[HeaderBytes + (8 * changes.Length) + i];
            if (type >= types.Length)
            {
                return null;
            }

            changes[i] = BinaryPrimitives.ReadInt64BigEndian(file[(HeaderBytes + (8 * i))..]);
            offsets[i + 1] = BinaryPrimitives.ReadInt32BigEndian(types[type..]);
        }

        var footer = Encoding.ASCII.GetString(file[second..]).Trim();
        return !footer.Contains(',') ? new(changes, offsets, null)
            : Recurrence.Read(footer) is { } recurrence ? new(changes, offsets, recurrence)
            : null;
    }

    public int OffsetSeconds(long unixSeconds)
    {
        var passed = Array.BinarySearch(_changes, unixSeconds) is var index && index >= 0 ? index + 1 : ~index;
        return passed == _changes.Length && _recurrence is not null ? _recurrence.OffsetSeconds(unixSeconds) : _offsets[passed];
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

    /// <summary>A change on a day of the week in a week of a month. Week 5 is the last.</summary>
    private sealed record YearlyChange(int Month, int Week, int DayOfWeek, int Seconds)
    {
        public long LocalSecondsIn(int year)
        {
            var first = Calendar.Date(year, Month, 1);
            var days = ((DayOfWeek - Calendar.DayOfWeek(first) + 7) % 7) + (7 * (Week - 1));
            return ((first + days - (days >= Calendar.DaysInMonth(year, Month) ? 7 : 0)) * SecondsPerDay) + Seconds;
        }
    }

    /// <summary>The rule for all years after the listed changes, such as <c>CET-1CEST,M3.5.0,M10.5.0/3</c>.</summary>
    private sealed record Recurrence(int Standard, int Summer, YearlyChange Start, YearlyChange End)
    {
        public static Recurrence? Read(string text)
        {
            try
            {
                var scanner = new TimeScanner(text, "time zone");
                SkipName(scanner);
                var standard = -ReadSeconds(scanner);
                SkipName(scanner);
                var summer = scanner.Peek() == ',' ? standard + 3600 : -ReadSeconds(scanner);
                return new(standard, summer, ReadChange(scanner), ReadChange(scanner));
            }
            catch (SqlException)
            {
                return null;
            }
        }

        public int OffsetSeconds(long unixSeconds)
        {
            var year = Calendar.Split(Calendar.FloorDivide(unixSeconds, SecondsPerDay)).Year;
            var (start, end) = (Start.LocalSecondsIn(year) - Standard, End.LocalSecondsIn(year) - Summer);
            var isSummer = start < end ? unixSeconds >= start && unixSeconds < end : unixSeconds >= start || unixSeconds < end;
            return isSummer ? Summer : Standard;
        }

        private static void SkipName(TimeScanner scanner)
        {
            scanner.TakeWhile(scanner.Take('<') ? static c => c != '>' : char.IsAsciiLetter);
            scanner.Take('>');
        }

        private static int ReadSeconds(TimeScanner scanner) =>
            scanner.Sign() * (int)((scanner.Number() * 3600) + (NumberAfterColon(scanner) * 60) + NumberAfterColon(scanner));

        private static long NumberAfterColon(TimeScanner scanner) => scanner.Take(':') ? scanner.Number() : 0;

        private static YearlyChange ReadChange(TimeScanner scanner)
        {
            scanner.Take(',');
            return new(After('M', 1, 12), After('.', 1, 5), After('.', 0, 6), scanner.Take('/') ? ReadSeconds(scanner) : 2 * 3600);

            int After(char prefix, int least, int greatest) =>
                scanner.Take(prefix) && scanner.Number() is var number && number >= least && number <= greatest
                    ? (int)number
                    : throw scanner.Invalid();
        }
    }
}
