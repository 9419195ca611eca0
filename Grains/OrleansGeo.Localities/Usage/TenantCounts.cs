using System.Runtime.InteropServices;
using OrleansGeo.Reports;

namespace OrleansGeo.Localities;

/// <summary>
/// Counts the calls of the busiest tenants in bounded memory, by lossy counting (Manku and Motwani, 2002). When it is full, it forgets the
/// half with the fewest calls. No tenant then lacks more than <see cref="ForgottenCallsMax"/>, which is at most a thousandth of all calls.
/// <b>The keys are personal data. They must not reach a disk, a log or a metric.</b> Pure.
/// </summary>
internal sealed class TenantCounts
{
    public const int TenantsMax = 2_000;

    /// <summary>A tenant with a longer key is not counted.</summary>
    public const int KeyBytesMax = 256;

    private readonly Dictionary<(long Table, Key Name), Tenant> _tenants = [];

    /// <inheritdoc cref="NodeTableUse.ForgottenCallsMax"/>
    public long ForgottenCallsMax { get; private set; }

    /// <summary>Counts a call. See <see cref="TenantUse"/> and <see cref="TenantCalls"/>.</summary>
    public void Add(string database, long table, ReadOnlySpan<Datum> key, string region, bool isFar)
    {
        var name = RowReferences.NameOf(key);
        if (name.Length > KeyBytesMax)
        {
            return;
        }

        if (!_tenants.TryGetValue((table, name), out var tenant))
        {
            if (_tenants.Count >= TenantsMax)
            {
                ForgetHalf();
            }

            _tenants[(table, name)] = tenant = new(database, [.. key]) { CallsMax = ForgottenCallsMax };
        }

        tenant.Add(region, isFar);
    }

    public IEnumerable<TenantUse> Report(string database) =>
        from one in _tenants
        where one.Value.Database == database
        select new TenantUse(one.Key.Table, one.Value.Key, one.Value.Report());

    public void Clear(string database)
    {
        Remove(tenant => tenant.Database == database);
        ForgottenCallsMax = _tenants.Count == 0 ? 0 : ForgottenCallsMax;
    }

    private void ForgetHalf()
    {
        ForgottenCallsMax = _tenants.Values.Select(static tenant => tenant.CallsMax).Order().ElementAt((TenantsMax / 2) - 1);
        Remove(tenant => tenant.CallsMax <= ForgottenCallsMax);
    }

    private void Remove(Func<Tenant, bool> matches) =>
        Array.ForEach([.. _tenants.Where(one => matches(one.Value))], one => _tenants.Remove(one.Key));

    private sealed class Tenant(string database, ImmutableArray<Datum> key)
    {
        private readonly List<(string Region, long Calls, long FarCalls)> _regions = new(1);

        public string Database => database;

        public ImmutableArray<Datum> Key => key;

        /// <summary>Its counted calls, and those that it may have had before it was last forgotten.</summary>
        public long CallsMax { get; set; }

        public void Add(string region, bool isFar)
        {
            CallsMax++;
            foreach (ref var count in CollectionsMarshal.AsSpan(_regions))
            {
                if (count.Region == region)
                {
                    count = (region, count.Calls + 1, count.FarCalls + (isFar ? 1 : 0));
                    return;
                }
            }

            _regions.Add((region, 1, isFar ? 1 : 0));
        }

        public ImmutableArray<TenantCalls> Report() =>
            [.. _regions.Select(static one => new TenantCalls(one.Region, one.Calls, one.FarCalls))];
    }
}
