using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Rows;

public sealed class KeyOrderTests
{
    [Fact]
    public void Keys_get_the_order_and_the_span_of_their_bytes()
    {
        var prng = new Prng(7);
        Assert.Empty(KeyOrder.PositionsOf([]));
        for (var i = 0; i < 500; i++)
        {
            // Zeros, and long equal parts after the common start, give different keys the same number.
            var (start, middle) = (Bytes(4), Bytes(12));
            Key[] keys =
                [.. Enumerable.Range(0, 1 + prng.Below(200)).Select(_ => new Key([.. start, .. Bytes(2), .. middle, .. Bytes(4)]))];
            var positions = KeyOrder.PositionsOf(keys);
            Assert.Equal(Enumerable.Range(0, keys.Length), positions.Order());
            Assert.Equal(keys.Order(), positions.Select(position => keys[position]));
            Assert.Equal(new(keys.Min(), keys.Max().Successor), KeyOrder.SpanOf(keys));
        }

        byte[] Bytes(int bound) => [.. Enumerable.Range(0, prng.Below(bound)).Select(_ => (byte)(255 * prng.Below(2)))];
    }
}
