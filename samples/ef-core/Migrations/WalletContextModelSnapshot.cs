using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace OrleansGeo.Samples.EfCore.Migrations;

/// <summary>The model after the last migration. <c>Migrate</c> fails if it differs from that of the program.</summary>
[DbContext(typeof(WalletContext))]
internal sealed class WalletContextModelSnapshot : ModelSnapshot
{
    private const string Wallet = "OrleansGeo.Samples.EfCore.Wallet";
    private const string Payment = "OrleansGeo.Samples.EfCore.Payment";

    protected override void BuildModel(ModelBuilder modelBuilder)
    {
        modelBuilder.HasAnnotation("ProductVersion", "11.0.1").HasAnnotation("Relational:MaxIdentifierLength", 63);
        modelBuilder.UseIdentityByDefaultColumns();
        modelBuilder.Entity(Wallet, entity =>
        {
            entity.Property<Guid>("Id").ValueGeneratedOnAdd().HasColumnType("uuid");
            entity.Property<decimal>("Balance").HasPrecision(12, 2).HasColumnType("numeric(12,2)");
            entity.Property<string>("Owner").IsRequired().HasColumnType("text");
            entity.Property<uint>("Version").IsConcurrencyToken().ValueGeneratedOnAddOrUpdate().HasColumnType("xid").HasColumnName("xmin");
            entity.HasKey("Id");
            entity.ToTable("Wallets");
        });
        modelBuilder.Entity(Payment, entity =>
        {
            entity.Property<Guid>("Id").HasColumnType("uuid");
            entity.Property<decimal>("Amount").HasPrecision(12, 2).HasColumnType("numeric(12,2)");
            entity.Property<Guid>("WalletId").HasColumnType("uuid");
            entity.HasKey("WalletId", "Id");
            entity.ToTable("Payments");
            entity.HasOne(Wallet, null).WithMany("Payments").HasForeignKey("WalletId").OnDelete(DeleteBehavior.Cascade).IsRequired();
        });
    }
}
