using OrleansGeo.Localities;
using OrleansGeo.Reports;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests that the counts of tenants are bounded, and say how much they may lack.</summary>
public sealed class TenantCountTests
{
    private readonly TenantCounts _counts = new();

    [Fact]
    public void Busy_tenants_are_kept_among_many_and_no_tenant_lacks_more_than_the_bound()
    {
        const int Calls = 50_000;
        var exact = new Dictionary<long, long>();
        for (var i = 0; i < Calls; i++)
        {
            // Tenant 0 is busy from the start, and tenant 1 only later. The others return after they were forgotten.
            var tenant = i % 50 == 0 ? 0 : i % 50 == 1 && i > Calls / 2 ? 1 : 2 + (i % 7_001);
            exact[tenant] = exact.GetValueOrDefault(tenant) + 1;
            _counts.Add("d", 1, [Datum.FromInt64(tenant)], "a", isFar: true);
        }

        var counted = _counts.Report("d").ToDictionary(static one => one.Key[0].AsInt64(), static one => one.Regions[0].Calls);

        Assert.InRange(counted.Count, 2, TenantCounts.TenantsMax);
        Assert.InRange(_counts.ForgottenCallsMax, 1, Calls / 1_000);
        Assert.All(exact, one => Assert.InRange(one.Value - counted.GetValueOrDefault(one.Key), 0, _counts.ForgottenCallsMax));
    }

    [Fact]
    public void A_reset_forgets_the_keys_of_one_database_and_long_keys_are_never_kept()
    {
        _counts.Add("d", 1, [Datum.FromInt64(1)], "a", isFar: true);
        _counts.Add("e", 2, [Datum.FromInt64(1)], "a", isFar: true);
        _counts.Add("e", 2, [Datum.FromInt64(1)], "a", isFar: false);
        _counts.Add("e", 2, [Datum.FromString(new('x', TenantCounts.KeyBytesMax))], "a", isFar: true);

        _counts.Clear("d");

        Assert.Empty(_counts.Report("d"));
        Assert.Equal(new TenantCalls("a", 2, 1), Assert.Single(Assert.Single(_counts.Report("e")).Regions));
    }
}
