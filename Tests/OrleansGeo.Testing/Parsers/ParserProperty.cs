using System.Text;

namespace OrleansGeo.Testing;

/// <summary>
/// The property of every parser: changed input is rejected with a reason, or decoded to a value whose own encoding decodes to the same
/// value. The parser throws no other exception, and its work and memory are proportional to the input.
/// </summary>
public static class ParserProperty
{
    private const int Cases = 200;
    private const long AllocatedBytesMin = 1 << 20;
    private const long AllocatedBytesPerItem = 2_000;
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(5);

    /// <summary>Checks a parser of bytes.</summary>
    /// <param name="parser">The name of the parser.</param>
    /// <param name="valid">Creates valid input.</param>
    /// <param name="rewrite">
    /// Decodes input and encodes the value again. Rejects input with a <see cref="CodecException"/> or <see cref="RefusedException"/>.
    /// </param>
    /// <param name="times">Multiplies the number of cases, for a format with many forms.</param>
    public static void Holds(string parser, Func<Prng, byte[]> valid, Func<byte[], byte[]> rewrite, int times = 1) =>
        Check(parser, Cases * times, valid, Mutator.Change, static bytes => bytes.Length, Convert.ToHexStringLower, rewrite);

    /// <summary>Checks a parser of text.</summary>
    public static void Holds(string parser, Func<Prng, string> valid, Func<string, string> rewrite) =>
        Check(parser, Cases, valid, Mutator.Change, static text => text.Length, Escape, rewrite);

    private static void Check<T>(
        string parser, int cases, Func<Prng, T> valid, Func<T, T, Prng, T> change, Func<T, int> length, Func<T, string> show,
        Func<T, T> rewrite)
    {
        var refused = 0;
        foreach (var seed in TestSeeds.Take(cases))
        {
            var prng = new Prng(seed - 1);
            var input = valid(prng);
            Assert.True(Try(input) is not null, $"{parser} refuses valid input, seed {seed}: {show(input)}");
            var changed = change(input, valid(prng), prng);
            if (Try(changed) is not { } first)
            {
                refused++;
            }
            else if (Try(first.Value) is not { } second || show(second.Value) != show(first.Value))
            {
                Assert.Fail(
                    $"{parser} reads another value from its own encoding, seed {seed}: {show(changed)}\nencoded: {show(first.Value)}");
            }
        }

        Assert.True(refused > 0 || cases < 100, $"{parser} refused nothing");

        (T Value, bool IsRead)? Try(T input)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var started = ProcessorTime.OfThread;
            try
            {
                return (rewrite(input), true);
            }
            catch (Exception refusal) when (refusal is CodecException or RefusedException)
            {
                Assert.False(string.IsNullOrWhiteSpace(refusal.Message), $"{parser} gives no reason: {show(input)}");
                return null;
            }
            catch (Exception bug)
            {
                throw new InvalidOperationException($"{parser} threw a {bug.GetType().Name}: {show(input)}", bug);
            }
            finally
            {
                var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
                var allowed = AllocatedBytesMin + (AllocatedBytesPerItem * length(input));
                Assert.True(allocated <= allowed, $"{parser} took {allocated} bytes: {show(input)}");
                Assert.True(ProcessorTime.OfThread - started < s_longest, $"{parser} took too long: {show(input)}");
            }
        }
    }

    private static string Escape(string text)
    {
        var escaped = new StringBuilder(text.Length);
        foreach (var unit in text)
        {
            escaped.Append(unit is >= ' ' and <= '~' and not '\\' ? unit.ToString() : $"\\u{(int)unit:x4}");
        }

        return escaped.ToString();
    }
}

/// <summary>A parser without an exception of its own rejected its input, with a reason.</summary>
public sealed class RefusedException(string reason) : Exception(reason);
