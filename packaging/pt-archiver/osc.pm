package pt_online_schema_change_plugin;    ## no critic (RequireFilenameMatchesPackage)

# Has pt-online-schema-change ask freno before it copies, and after each chunk:
#
#   FRENO_URL=http://freno.example.com:9777 FRENO_STORE=main1 \
#   pt-online-schema-change --plugin /directory/of/this/file/osc.pm …
#
# The variables are those of Freno.pm, which must be in the same directory. FRENO_APP is by default pt-online-schema-change.

use strict;
use warnings;

use File::Basename qw(dirname);
require( dirname(__FILE__) . '/Freno.pm' );

# The tool has a hook for the lag of replicas, but without a known replica it never calls it. It calls this after each chunk.
sub new {
    my ( $class, %args ) = @_;
    my $self = bless { freno => Freno->for_app('pt-online-schema-change'), dry_run => $args{dry_run} }, $class;
    $self->{freno}->refusal;    # dies if the question is wrong, before there is a new table
    my $wait_for_replicas = ReplicaLagWaiter->can('wait')
      or die "this version of pt-online-schema-change would not ask freno after each chunk\n";
    no warnings 'redefine';
    *ReplicaLagWaiter::wait = sub { $self->before_copy_rows; goto &$wait_for_replicas };
    return $self;
}

# After an error in here, some versions of the tool go on copying. When it exits, it drops the new table and the triggers.
sub before_copy_rows {
    my ($self) = @_;
    return if $self->{dry_run};
    my $failure = do {
        local $@;
        eval { $self->{freno}->wait_for_permission; 1 } ? '' : $@;
    };
    return unless $failure;
    print STDERR $failure;
    exit 1;
}

sub after_copy_rows {
    my ($self) = @_;
    return $self->{freno}->end_turns;
}

1;
