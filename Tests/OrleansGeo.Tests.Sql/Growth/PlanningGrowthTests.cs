using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Growth;

/// <summary>Measures parsing, binding and planning at the usual size of each shape and at ten times that, in steps and in bytes.</summary>
public sealed class PlanningGrowthTests
{
    private const int Factor = 10;

    // Work that grows with the square exceeds this, also if most of it is linear at the usual size.
    private const int GrowthMax = 2 * Factor;

    // The count of steps is known only at the tests of the caller, so small counts are not exact.
    private const long StepsMin = 4_096;
    private const long LimitedStepsMax = 2_500_000;
    private const long UnstoppableBytesMax = 12 << 20;

    private static readonly GrowthShape[] s_linear =
        [.. GrowthShapes.Lists, .. GrowthShapes.Terms, .. GrowthShapes.Tables, .. GrowthShapes.Columns];

    private readonly GrowthCatalog _catalog = new();

    public static TheoryData<string> Linear => [.. s_linear.Select(static shape => shape.Name)];

    public static TheoryData<string> Limited => [.. GrowthShapes.Limited.Select(static shape => shape.Name)];

    [Theory]
    [Long]
    [MemberData(nameof(Linear))]
    public void Every_shape_is_planned_in_linear_time(string name) => Ten_times_the_size_is_about_ten_times_the_work(name);

    [Theory]
    [InlineData("NOT IN of rows")]
    [InlineData("IN of rows and terms")]
    [InlineData("ORDER BY")]
    public void Ten_times_the_size_is_about_ten_times_the_work(string name)
    {
        var shape = s_linear.Single(shape => shape.Name == name);
        Measure(shape.Write(shape.Usual), long.MaxValue);
        var usual = Measure(shape.Write(shape.Usual), long.MaxValue);
        var stepsMax = GrowthMax * Math.Max(StepsMin, usual.Steps);
        var large = Measure(shape.Write(Factor * shape.Usual), stepsMax);

        Assert.Equal((null, null), (usual.Refusal, large.Refusal));
        Assert.InRange(large.Steps, 0, stepsMax);
        Assert.InRange(large.Bytes, 0, GrowthMax * usual.Bytes);
        Assert.InRange(large.UnstoppableBytes, 0, UnstoppableBytesMax);
    }

    [Theory]
    [Long]
    [MemberData(nameof(Limited))]
    public void Work_that_grows_faster_is_refused_before_it_is_large(string name)
    {
        var shape = GrowthShapes.Limited.Single(shape => shape.Name == name);
        var work = Array.ConvertAll([1, Factor, Factor * Factor], times => Measure(shape.Write(times * shape.Usual), LimitedStepsMax));

        Assert.Null(work[0].Refusal);
        Assert.StartsWith("54", work[^1].Refusal, StringComparison.Ordinal);
        Assert.All(work, static one => Assert.InRange(one.Steps, 0, LimitedStepsMax));
    }

    [Theory]
    [InlineData("SELECT repeat('ab', 10000) ~ 'a{250}b{250}c'")]
    [InlineData("SELECT a FROM t WHERE repeat('ab', 10000) ~ 'a{250}b{250}c'")]
    public void A_slow_constant_is_stopped(string text) => Assert.False(Interrupts.TryRunBriefly(() => _catalog.Plan(text), out _));

    [Theory]
    [InlineData("CREATE TABLE t (b bool CHECK (#))")]
    [InlineData("CREATE TABLE t (b bool DEFAULT (#))")]
    [InlineData("CREATE TABLE t (b bool GENERATED ALWAYS AS (#) STORED)")]
    [InlineData("CREATE TABLE t (b bool); CREATE INDEX ON t (b) WHERE #")]
    [InlineData("CREATE DOMAIN d AS bool CHECK (#)")]
    public void A_stored_expression_cannot_be_far_larger_than_its_text(string definition)
    {
        var catalog = new MemoryCatalog();
        catalog.After(WithLevels(4));
        Assert.Equal(SqlStates.TooComplex, Assert.Throws<SqlException>(() => catalog.After(WithLevels(10))).State);

        string WithLevels(int count) =>
            definition.Replace("#", $"{new string('(', count)}true{string.Concat(Enumerable.Repeat(" BETWEEN false AND true)", count))}");
    }

    [Fact]
    public void Work_that_was_stopped_leaves_no_signal_for_later_work()
    {
        var text = GrowthShapes.Lists[0].Write(1_000);

        Assert.False(Interrupts.TryRun(() => _catalog.Plan(text), static _ => true, out _));
        Assert.Single(_catalog.Plan(text));
        Assert.True(Interrupts.TryRun(() => Interrupts.Hold(() => _catalog.Plan(text)), static _ => true, out _));
    }

    private Work Measure(string text, long stepsMax)
    {
        var began = GC.GetAllocatedBytesForCurrentThread();
        var work = new Work(Steps: 0, Bytes: 0, UnstoppableBytes: 0, Refusal: null);
        try
        {
            Interrupts.TryRun(() => _catalog.Plan(text), MustStop, out _);
        }
        catch (SqlException refusal)
        {
            work = work with { Refusal = refusal.State };
        }

        MustStop(work.Steps);
        return work;

        bool MustStop(long steps)
        {
            var bytes = GC.GetAllocatedBytesForCurrentThread() - began;
            work = work with { Steps = steps, Bytes = bytes, UnstoppableBytes = Math.Max(work.UnstoppableBytes, bytes - work.Bytes) };
            return steps > stepsMax;
        }
    }

    /// <summary>The cost of one text.</summary>
    /// <param name="UnstoppableBytes">The most that was allocated between two tests of the caller.</param>
    /// <param name="Refusal">A SQLSTATE, or null.</param>
    private sealed record Work(long Steps, long Bytes, long UnstoppableBytes, string? Refusal);
}
