using System.ComponentModel.DataAnnotations;
using Microsoft.EntityFrameworkCore;

namespace OrleansGeo.Samples.EfCore;

/// <summary>A tenant. All its payments are in its region.</summary>
internal sealed class Wallet
{
    public Guid Id { get; init; }

    public required string Owner { get; init; }

    [Precision(12, 2)]
    public decimal Balance { get; set; }

    /// <summary>The system column <c>xmin</c>. <c>SaveChanges</c> fails if the row has changed since it was read.</summary>
    [Timestamp]
    public uint Version { get; init; }

    public List<Payment> Payments { get; } = [];
}

/// <summary>Its key contains the wallet, so only the region of the wallet must check that the key is new.</summary>
[PrimaryKey(nameof(WalletId), nameof(Id))]
internal sealed class Payment
{
    public Guid Id { get; init; }

    public Guid WalletId { get; init; }

    [Precision(12, 2)]
    public decimal Amount { get; init; }
}

/// <summary>The model. It has no regions: the migrations set the localities, and the store fills a hidden column.</summary>
internal sealed class WalletContext(DbContextOptions<WalletContext> options) : DbContext(options)
{
    public DbSet<Wallet> Wallets => Set<Wallet>();

    public DbSet<Payment> Payments => Set<Payment>();
}
